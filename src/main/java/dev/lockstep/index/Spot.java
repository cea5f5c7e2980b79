package dev.lockstep.index;

import dev.lockstep.model.EntryId;
import dev.lockstep.model.Name;
import org.jspecify.annotations.Nullable;

/// A name in a directory of this disk, taken or free.
public record Spot(Inode directory, Name name) {
    /// The name that an entry has while it makes way for another one. It stays in the folder, so that changes by
    /// programs are found.
    public static Spot aside(Inode directory, EntryId entry) {
        return new Spot(directory, Name.of("lockstep-moving-" + entry.value()));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Spot spot && directory.equals(spot.directory) && name.equals(spot.name);
    }

    @Override
    public int hashCode() {
        return 31 * directory.hashCode() + name.hashCode();
    }

    @Override
    public String toString() {
        return directory + "/" + name;
    }
}
