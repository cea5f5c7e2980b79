package dev.lockstep.disk.index;

import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import org.jspecify.annotations.Nullable;

/// The identity of a file or directory on this disk. It survives renames and edits in place. A file with several
/// names has one identity for each, because each name is an entry of its own.
///
/// @param device the file system, see [Stamp#device]
/// @param number the inode number, which file systems reuse
/// @param birthNanos when the inode was created; the complement for a directory, so that a file that reuses its
///     number at once differs from it
/// @param name 0, or a digest of the name if the file has several
public record Inode(long device, long number, long birthNanos, long name) implements Comparable<Inode> {
    /// The folder itself.
    public static final Inode ROOT = new Inode(0, 0, 0, 0);
    /// The directory of staged files. Older builds kept files there until their new name was free.
    public static final Inode ASIDE = new Inode(0, 0, 0, 1);

    static final int BYTES = 4 * Long.BYTES;
    private static final long PRIME = 0x100000001b3L;

    public static Inode of(Stamp stamp, DiskName diskName) {
        boolean isDirectory = stamp.kind() == Kind.DIRECTORY;
        return new Inode(
                stamp.device(),
                stamp.inode(),
                isDirectory ? ~stamp.birthNanos() : stamp.birthNanos(),
                stamp.links() > 1 && !isDirectory ? digest(diskName) : 0);
    }

    /// The file's identity after a rename.
    public Inode movedTo(DiskName diskName) {
        return name == 0 ? this : new Inode(device, number, birthNanos, digest(diskName));
    }

    /// FNV-1a: good enough for the few names of one file.
    private static long digest(DiskName diskName) {
        long digest =
                diskName.directory().number() * PRIME + diskName.directory().birthNanos();
        for (byte one : diskName.name().bytes().unsafeArray()) {
            digest = (digest ^ one) * PRIME;
        }
        return digest | 2;
    }

    /// Written by hand, as in [DiskName]: the methods that Java generates are too slow for keys that each edit looks
    /// up many times.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Inode inode
                && number == inode.number
                && birthNanos == inode.birthNanos
                && device == inode.device
                && name == inode.name;
    }

    @Override
    public int hashCode() {
        return Long.hashCode((number * PRIME + birthNanos + device) * PRIME + name);
    }

    @Override
    public int compareTo(Inode other) {
        int order = Long.compare(number, other.number);
        order = order != 0 ? order : Long.compare(birthNanos, other.birthNanos);
        order = order != 0 ? order : Long.compare(device, other.device);
        return order != 0 ? order : Long.compare(name, other.name);
    }

    @Override
    public String toString() {
        return "#" + number + "'" + Math.abs(birthNanos / 1000000 % 100000)
                + (name == 0 ? "" : "." + Long.toHexString(name & 0xffff));
    }
}
