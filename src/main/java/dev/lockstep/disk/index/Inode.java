package dev.lockstep.disk.index;

import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import org.jspecify.annotations.Nullable;

/// Identifies a file or directory on the local disk. The identity survives renames and in-place edits. A file
/// with several hard links has one identity for each link, because each link is a separate entry in the catalog.
///
/// @param device the file system, see [Stamp#device]
/// @param number the inode number, which file systems reuse
/// @param birthNanos the creation time of the inode. For a directory the bits are inverted, so that a file that
///     immediately reuses the directory's inode number gets a different identity
/// @param name a hash of the name if the file has several hard links, and 0 otherwise
public record Inode(long device, long number, long birthNanos, long name) implements Comparable<Inode> {
    public static final Inode ROOT = new Inode(0, 0, 0, 0);
    /// A pseudo-inode that represents the staging directory. Older releases parked a renamed file in that
    /// directory while another file still had the new name.
    public static final Inode ASIDE = new Inode(0, 0, 0, 1);

    static final int BYTES = 4 * Long.BYTES;
    static final int HEAP_BYTES = 16 + BYTES;
    private static final long PRIME = 0x100000001b3L;

    public static Inode of(Stamp stamp, DiskName diskName) {
        boolean isDirectory = stamp.kind() == Kind.DIRECTORY;
        return new Inode(
                stamp.device(),
                stamp.inode(),
                isDirectory ? ~stamp.birthNanos() : stamp.birthNanos(),
                stamp.links() > 1 && !isDirectory ? digest(diskName) : 0);
    }

    /// Returns the file's identity after a rename. The identity changes only if the file has several hard links,
    /// because it then includes a hash of the name.
    public Inode movedTo(DiskName diskName) {
        return name == 0 ? this : new Inode(device, number, birthNanos, digest(diskName));
    }

    /// Returns the identity that all hard links of the file share.
    public Inode withoutName() {
        return name == 0 ? this : new Inode(device, number, birthNanos, 0);
    }

    /// Hashes a name with FNV-1a, which is good enough to distinguish the few hard links of one file.
    private static long digest(DiskName diskName) {
        long digest =
                diskName.directory().number() * PRIME + diskName.directory().birthNanos();
        for (byte one : diskName.name().bytes().unsafeArray()) {
            digest = (digest ^ one) * PRIME;
        }
        return digest | 2;
    }

    /// Overridden for speed, as in [DiskName]. Each edit looks up these keys many times, and the methods that
    /// Java generates for records are slow.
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
