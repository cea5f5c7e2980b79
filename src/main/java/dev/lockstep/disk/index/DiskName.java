package dev.lockstep.disk.index;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A name in a directory of this disk, taken or free.
public record DiskName(Inode directory, Name name) {
    private static final String ASIDE = "lockstep-moving-";

    /// A name for an entry that makes way for another one. It stays in the folder, so that changes by programs are
    /// found.
    public static DiskName aside(Inode directory, EntryId entry, Predicate<DiskName> isFree) {
        return IntStream.iterate(1, number -> number + 1)
                .mapToObj(number ->
                        new DiskName(directory, Name.of(ASIDE + entry.value() + (number == 1 ? "" : "-" + number))))
                .filter(isFree)
                .findFirst()
                .orElseThrow();
    }

    /// Whether it is a name from [#aside].
    public boolean isAside(EntryId entry) {
        return (name + "-").startsWith(ASIDE + entry.value() + "-");
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof DiskName diskName && directory.equals(diskName.directory) && name.equals(diskName.name);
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
