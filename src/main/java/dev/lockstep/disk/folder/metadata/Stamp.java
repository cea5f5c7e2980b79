package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Attributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The stat data of a file, directory or symlink. Symlinks are not followed. Times are nanoseconds since 1970,
/// are negative for earlier dates, and are limited to the years 1677 to 2262.
///
/// @param kind the type of the entry
/// @param device the number of the file system, which is 0 for the folder's own file system; a disk keeps its
///     number when it is mounted again
/// @param inode the inode number, which the file system may reuse after the file is deleted
/// @param birthNanos the creation time of the inode; 0 if the file system does not store it
/// @param sizeBytes the length of the content, or of a symlink's target
/// @param mtimeNanos the time of the last change to the content; programs can set it to any value
/// @param ctimeNanos the time of the last change to the content or the attributes; only the kernel sets it
/// @param mode the permission bits, including setuid, setgid and sticky: 0 to 07777
/// @param links the number of hard links
/// @param owner the user id
/// @param group the group id
/// @param lists the access control lists as text, such as `u::rw,u:5:r,g::-,m::r,o::-`; empty if there are none,
///     and null if they were not read. With an access control list, the group bits of `mode` are its mask
/// @param extended the replicated extended attributes; null if they were not read
public record Stamp(
        Kind kind,
        long device,
        long inode,
        long birthNanos,
        long sizeBytes,
        long mtimeNanos,
        long ctimeNanos,
        int mode,
        int links,
        int owner,
        int group,
        @Nullable String lists,
        @Nullable SeenAttributes extended) {
    /// Whether both sets of stat data describe the same file. The creation time distinguishes two files that had
    /// the same inode number.
    public boolean isSameInode(Stamp other) {
        return device == other.device && inode == other.inode && birthNanos == other.birthNanos;
    }

    /// Creates a stamp whose access control lists and extended attributes have not been read.
    public Stamp(
            Kind kind,
            long device,
            long inode,
            long birthNanos,
            long sizeBytes,
            long mtimeNanos,
            long ctimeNanos,
            int mode,
            int links,
            int owner,
            int group) {
        this(kind, device, inode, birthNanos, sizeBytes, mtimeNanos, ctimeNanos, mode, links, owner, group, null, null);
    }

    /// Whether the stat data shows no change since `other`. A change within one tick of the file system's clock
    /// may go undetected.
    public boolean isUnchangedSince(Stamp other) {
        return isSameInode(other)
                && kind == other.kind
                && sizeBytes == other.sizeBytes
                && mtimeNanos == other.mtimeNanos
                && ctimeNanos == other.ctimeNanos
                && isAllowedAs(other);
    }

    /// Whether this stat data describes the same file as `before`, with a larger size.
    public boolean isLongerThan(Stamp before) {
        return isSameInode(before) && sizeBytes > before.sizeBytes;
    }

    /// Returns a copy that proves nothing about the content, because every file counts as changed since.
    public Stamp withoutCtime() {
        return new Stamp(
                kind, device, inode, birthNanos, sizeBytes, mtimeNanos, 0, mode, links, owner, group, lists, extended);
    }

    /// Whether the owner, group and mode are the same as in `other`. The access control lists and the extended
    /// attributes are compared too, if both objects include them.
    public boolean isAllowedAs(Stamp other) {
        return owner == other.owner
                && group == other.group
                && mode == other.mode
                && (lists == null || other.lists == null || lists.equals(other.lists))
                && (extended == null || other.extended == null || extended.equals(other.extended));
    }

    /// Returns the replicated attributes without the owner and the group. To include the owner and the group, use
    /// [Owners#attributesOf].
    public Attributes attributes() {
        int permissions = kind == Kind.SYMLINK ? Attributes.MODE_MASK : mode & Attributes.MODE_MASK;
        return new Attributes(permissions, kind == Kind.DIRECTORY ? 0 : mtimeNanos);
    }

    /// The setgid and sticky bits of a directory; 0 for other entries.
    public int directoryBits() {
        return kind == Kind.DIRECTORY ? mode & Attributes.DIRECTORY_BITS : 0;
    }

    public Stamp withDirectoryBits(int bits) {
        return with((mode & ~Attributes.DIRECTORY_BITS) | bits, owner, group, lists, extended);
    }

    public Stamp ownedBy(int newOwner, int newGroup) {
        return with(mode, newOwner, newGroup, lists, extended);
    }

    public Stamp allowing(int permissions, @Nullable String newLists) {
        int kept = kind == Kind.DIRECTORY ? mode & ~Attributes.MODE_MASK : 0;
        return with(kept | permissions, owner, group, newLists, extended);
    }

    /// Returns a copy with the mode, the access control lists and the extended attributes of `other`.
    public Stamp allowing(Stamp other) {
        return with(other.mode, owner, group, other.lists, other.extended);
    }

    /// Returns a copy with the given access control lists, which were read separately.
    public Stamp having(@Nullable String readLists) {
        return with(mode, owner, group, readLists, extended);
    }

    /// Returns a copy with the access control lists and the extended attributes of `other`.
    public Stamp completedBy(Stamp other) {
        return having(other.lists).with(other.extended);
    }

    /// Returns a copy with the given extended attributes, which were read separately.
    public Stamp with(@Nullable SeenAttributes seen) {
        return seen == null && extended == null ? this : with(mode, owner, group, lists, seen);
    }

    private Stamp with(
            int newMode, int newOwner, int newGroup, @Nullable String newLists, @Nullable SeenAttributes seen) {
        return new Stamp(
                kind,
                device,
                inode,
                birthNanos,
                sizeBytes,
                mtimeNanos,
                ctimeNanos,
                newMode,
                links,
                newOwner,
                newGroup,
                newLists,
                seen);
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Stamp that
                && kind == that.kind
                && device == that.device
                && inode == that.inode
                && birthNanos == that.birthNanos
                && sizeBytes == that.sizeBytes
                && mtimeNanos == that.mtimeNanos
                && ctimeNanos == that.ctimeNanos
                && mode == that.mode
                && links == that.links
                && owner == that.owner
                && group == that.group
                && Objects.equals(lists, that.lists)
                && Objects.equals(extended, that.extended);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(31 * inode + ctimeNanos);
    }
}
