package dev.lockstep.base.model;

import org.jspecify.annotations.Nullable;

/// The replicated metadata of an entry.
///
/// @param mode permission bits, 0 to 0777; 0777 for symlinks. A directory also has [#DIRECTORY_BITS] in a cluster
///     that replicates owners by number. Set-user-id is never replicated
/// @param mtimeNanos modification time, nanoseconds since 1970, may be negative; 0 for directories
/// @param owner user name, or a number like `+1001`; if empty, each node chooses the owner
/// @param group like `owner`; access control lists may follow the name
public record Attributes(int mode, long mtimeNanos, String owner, String group) {
    public static final int MODE_MASK = 0777;
    /// Set-group-id and sticky.
    public static final int DIRECTORY_BITS = 03000;

    private static final int NAME_CHARS_MAX = 255;

    public Attributes {
        if ((mode & ~(MODE_MASK | DIRECTORY_BITS)) != 0) {
            throw new IllegalArgumentException("not permission bits: " + Integer.toOctalString(mode));
        }
        if (!isName(owner) || !isName(group)) {
            throw new IllegalArgumentException("not a name of a user or group");
        }
    }

    /// Each node chooses owner and group.
    public Attributes(int mode, long mtimeNanos) {
        this(mode, mtimeNanos, "", "");
    }

    public Attributes ownedBy(String newOwner, String newGroup) {
        return new Attributes(mode, mtimeNanos, newOwner, newGroup);
    }

    public int directoryBits() {
        return mode & DIRECTORY_BITS;
    }

    /// These attributes with other [#DIRECTORY_BITS].
    public Attributes withDirectoryBits(int bits) {
        return bits == directoryBits() ? this : new Attributes((mode & MODE_MASK) | bits, mtimeNanos, owner, group);
    }

    /// Applies the difference between two others to these attributes.
    public Attributes changed(Attributes before, Attributes now) {
        return new Attributes(
                now.mode() == before.mode() ? mode : now.mode(),
                now.mtimeNanos() == before.mtimeNanos() ? mtimeNanos : now.mtimeNanos(),
                now.owner().equals(before.owner()) ? owner : now.owner(),
                now.group().equals(before.group()) ? group : now.group());
    }

    /// Whether the text is empty or a valid name of a user or group.
    public static boolean isName(String text) {
        boolean isName = text.length() <= NAME_CHARS_MAX;
        for (int i = 0; isName && i < text.length(); i++) {
            isName = !Character.isISOControl(text.charAt(i));
        }
        return isName;
    }

    /// Written by hand for speed, see the package.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Attributes that
                && mode == that.mode
                && mtimeNanos == that.mtimeNanos
                && owner.equals(that.owner)
                && group.equals(that.group);
    }

    @Override
    public int hashCode() {
        return 31 * mode + Long.hashCode(mtimeNanos);
    }
}
