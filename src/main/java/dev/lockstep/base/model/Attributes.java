package dev.lockstep.base.model;

import org.jspecify.annotations.Nullable;

/// The replicated metadata of a file, directory or symlink.
///
/// @param mode the permission bits, 0 to 0777, and always 0777 for symlinks. A directory can also have the setgid
///     and sticky bits. The setuid bit is never replicated
/// @param mtimeNanos the modification time in nanoseconds since 1970, which may be negative; 0 for directories
/// @param owner a user name, or a numeric id such as `+1001`; if empty, the entry gets the owner of its
///     directory
/// @param group a group name or id, in the same form as `owner`; access control lists may follow the name
/// @param extended the extended attributes; empty for symlinks, and unless the cluster replicates them
public record Attributes(int mode, long mtimeNanos, String owner, String group, ExtendedAttributes extended) {
    public static final int MODE_MASK = 0777;
    public static final int SETGID = 02000;
    public static final int STICKY = 01000;
    public static final int DIRECTORY_BITS = SETGID | STICKY;
    /// The replicated name of the user and of the group with the id 0.
    public static final String ROOT = "root";

    private static final int NAME_CHARS_MAX = 255;
    /// The limit on the group with its access control lists. Linux limits each list to 8,191 entries.
    private static final int GROUP_BYTES_MAX = 448 << 10;

    private static final int EVERYBODY_READS = 044;

    public Attributes {
        if ((mode & ~(MODE_MASK | DIRECTORY_BITS)) != 0) {
            throw new IllegalArgumentException("invalid permission bits: " + Integer.toOctalString(mode));
        }
        if (!isName(owner) || !isGroupField(group)) {
            throw new IllegalArgumentException("the name of the user or group is not valid");
        }
    }

    /// Creates attributes with an empty owner and group. Each node then chooses the owner and group locally.
    public Attributes(int mode, long mtimeNanos) {
        this(mode, mtimeNanos, "", "");
    }

    public Attributes(int mode, long mtimeNanos, String owner, String group) {
        this(mode, mtimeNanos, owner, group, ExtendedAttributes.NONE);
    }

    public Attributes ownedBy(String newOwner, String newGroup) {
        return new Attributes(mode, mtimeNanos, newOwner, newGroup, extended);
    }

    public Attributes modifiedAt(long newMtimeNanos) {
        return new Attributes(mode, newMtimeNanos, owner, group, extended);
    }

    /// Whether somebody other than the owner may not read the entry.
    public boolean isPrivate() {
        return (mode & EVERYBODY_READS) != EVERYBODY_READS;
    }

    /// Whether the mode, the owner, the group and the access control lists are the same as in `other`.
    public boolean isAllowedAs(Attributes other) {
        return mode == other.mode && owner.equals(other.owner) && group.equals(other.group);
    }

    /// Returns the attributes with which this old version replaces an entry that has the attributes `live`.
    public Attributes restoredOver(Attributes live) {
        return with(extended.restoredOver(live.extended));
    }

    /// Returns the size of the parts that can be large: the extended attributes, and long access control lists.
    public int variableBytes() {
        return extended.encoded().size() + listBytes(group);
    }

    /// Returns the size of a `group` field that has long access control lists, and 0 for any other.
    public static int listBytes(String group) {
        return group.length() <= NAME_CHARS_MAX ? 0 : Bytes.utf8(group).size();
    }

    public Attributes with(ExtendedAttributes newExtended) {
        return newExtended.equals(extended) ? this : new Attributes(mode, mtimeNanos, owner, group, newExtended);
    }

    public int directoryBits() {
        return mode & DIRECTORY_BITS;
    }

    /// Returns a copy in which the setgid and sticky bits ([#DIRECTORY_BITS]) are replaced by `bits`.
    public Attributes withDirectoryBits(int bits) {
        return bits == directoryBits()
                ? this
                : new Attributes((mode & MODE_MASK) | bits, mtimeNanos, owner, group, extended);
    }

    /// Returns a copy of these attributes in which each field that differs between `before` and `now` has its
    /// value from `now`. All other fields are unchanged.
    public Attributes changed(Attributes before, Attributes now) {
        return new Attributes(
                now.mode() == before.mode() ? mode : now.mode(),
                now.mtimeNanos() == before.mtimeNanos() ? mtimeNanos : now.mtimeNanos(),
                now.owner().equals(before.owner()) ? owner : now.owner(),
                now.group().equals(before.group()) ? group : now.group(),
                extended.changed(before.extended(), now.extended()));
    }

    public static boolean isName(String text) {
        return text.length() <= NAME_CHARS_MAX && isPrintable(text);
    }

    /// Whether the text can be the `group` of attributes. Log formats before 8 allow only what [#isName] does.
    public static boolean isGroupField(String text) {
        return listBytes(text) <= GROUP_BYTES_MAX && isPrintable(text);
    }

    private static boolean isPrintable(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isISOControl(text.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    /// Overridden for speed. The `equals` method that Java generates for records is slow under the C1 compiler.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Attributes that
                && mode == that.mode
                && mtimeNanos == that.mtimeNanos
                && owner.equals(that.owner)
                && group.equals(that.group)
                && extended.equals(that.extended);
    }

    @Override
    public int hashCode() {
        return 31 * mode + Long.hashCode(mtimeNanos);
    }
}
