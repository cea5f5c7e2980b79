package dev.lockstep.disk.index;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A name in a directory on the local disk. An entry with this name may or may not exist.
public record DiskName(Inode directory, Name name) {
    private static final String ASIDE = "lockstep-moving-";

    /// Returns a temporary name to which an entry can be moved when another entry needs its name. The temporary
    /// name is inside the folder, so the node still detects edits to the moved entry.
    public static DiskName aside(Inode directory, EntryId entry, Predicate<DiskName> isFree) {
        return IntStream.iterate(1, number -> number + 1)
                .mapToObj(number ->
                        new DiskName(directory, Name.of(ASIDE + entry.value() + (number == 1 ? "" : "-" + number))))
                .filter(isFree)
                .findFirst()
                .orElseThrow();
    }

    /// Whether this is a temporary name that [#aside] has chosen for the entry.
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
