package dev.lockstep.disk.folder.metadata;

import dev.lockstep.base.model.Attributes;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// The file system's attributes of an entry; symlinks are not followed. Times are nanoseconds since 1970, negative
/// before, and limited to the years 1677 to 2262.
///
/// @param kind       type of the entry
/// @param device     number of the file system, 0 for that of the folder; a disk keeps its number when it is
///     mounted again
/// @param inode      number of the file on its file system; reused after the file was deleted
/// @param birthNanos creation time of the inode; 0 if the file system does not store it
/// @param sizeBytes  length of the content, or of a symlink's target
/// @param mtimeNanos last change of the content; programs can set any value
/// @param ctimeNanos last change of content or attributes; only the kernel sets it
/// @param mode       permission bits with setuid, setgid and sticky: 0 to 07777
/// @param links      number of hard links
/// @param owner      id of the user
/// @param group      id of the group
/// @param lists      access control lists as text, such as `u::rw,u:5:r,g::-,m::r,o::-`; the permission bits of
///     the group are then the mask. Empty if there are none, null if they were not read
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
        @Nullable String lists) {

    /// Whether both stamps are of the same file. A reused inode number is recognised by its creation time.
    public boolean isSameInode(Stamp other) {
        return device == other.device && inode == other.inode && birthNanos == other.birthNanos;
    }

    /// Without access control lists, which were not read.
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
        this(kind, device, inode, birthNanos, sizeBytes, mtimeNanos, ctimeNanos, mode, links, owner, group, null);
    }

    /// Whether the entry is unchanged between the two stamps, within the resolution of the file system's clock.
    public boolean isUnchangedSince(Stamp other) {
        return isSameInode(other)
                && kind == other.kind
                && sizeBytes == other.sizeBytes
                && mtimeNanos == other.mtimeNanos
                && ctimeNanos == other.ctimeNanos
                && isAllowedAs(other);
    }

    /// Whether the same file has more bytes now.
    public boolean isLongerThan(Stamp before) {
        return isSameInode(before) && sizeBytes > before.sizeBytes;
    }

    /// Whether owner, group and mode are the same, and the access control lists if both stamps have them.
    public boolean isAllowedAs(Stamp other) {
        return owner == other.owner
                && group == other.group
                && mode == other.mode
                && (lists == null || other.lists == null || lists.equals(other.lists));
    }

    /// The replicated attributes without the owner, for which see [Owners#attributesOf].
    public Attributes attributes() {
        int permissions = kind == Kind.SYMLINK ? Attributes.MODE_MASK : mode & Attributes.MODE_MASK;
        return new Attributes(permissions, kind == Kind.DIRECTORY ? 0 : mtimeNanos);
    }

    /// The setgid and sticky bits of a directory; 0 for other entries.
    public int directoryBits() {
        return kind == Kind.DIRECTORY ? mode & Attributes.DIRECTORY_BITS : 0;
    }

    public Stamp withDirectoryBits(int bits) {
        return with((mode & ~Attributes.DIRECTORY_BITS) | bits, owner, group, lists);
    }

    /// This stamp with another owner and group.
    public Stamp ownedBy(int newOwner, int newGroup) {
        return with(mode, newOwner, newGroup, lists);
    }

    /// This stamp with other permission bits and access control lists.
    public Stamp allowing(int permissions, @Nullable String newLists) {
        int kept = kind == Kind.DIRECTORY ? mode & ~Attributes.MODE_MASK : 0;
        return with(kept | permissions, owner, group, newLists);
    }

    /// This stamp with the mode and access control lists of another one.
    public Stamp allowing(Stamp other) {
        return with(other.mode, owner, group, other.lists);
    }

    /// This stamp with access control lists that were read later.
    public Stamp having(@Nullable String readLists) {
        return with(mode, owner, group, readLists);
    }

    private Stamp with(int newMode, int newOwner, int newGroup, @Nullable String newLists) {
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
                newLists);
    }

    /// Written by hand for speed, see [dev.lockstep.base.model].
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
                && Objects.equals(lists, that.lists);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(31 * inode + ctimeNanos);
    }
}
