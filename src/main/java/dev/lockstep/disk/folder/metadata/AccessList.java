package dev.lockstep.disk.folder.metadata;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/// A POSIX access control list (ACL, see acl(5)). The list maps each "holder" (a user, a group or a class of
/// users) to permissions from 0 to 7. The holders are `u:` (the owner), `u:games` (a named user), `g:` (the
/// owning group), `g:staff` (a named group), `m:` (the mask) and `o:` (others). Users and groups are identified
/// by id on disk, and by name in the cluster.
public final class AccessList {
    public static final AccessList NONE = new AccessList();

    private static final String OWNER = "u:";
    private static final String GROUP = "g:";
    private static final String MASK = "m:";
    private static final String OTHERS = "o:";
    private static final int ALL = 7;

    /// The types of ACL entry, in the order that the kernel requires, see `linux/posix_acl_xattr.h`.
    private static final List<String> KINDS = List.of(OWNER, GROUP, MASK, OTHERS);

    private static final List<Integer> TAGS = List.of(1, 4, 16, 32);
    private static final int VERSION = 2;
    private static final int HEADER_BYTES = 4;
    private static final int RULE_BYTES = 8;

    /// Maps each ACL entry, such as `u:games`, to its permissions. The map is not modified once the list has been
    /// built.
    private final SortedMap<String, Integer> rules = new TreeMap<>(
            Comparator.comparingInt((String who) -> KINDS.indexOf(kind(who))).thenComparing(Comparator.naturalOrder()));

    private static String kind(String who) {
        return who.substring(0, OWNER.length());
    }

    static boolean isNamed(String who) {
        return who.length() > OWNER.length();
    }

    /// Returns the list that is equivalent to the given permission bits.
    public static AccessList of(int mode) {
        AccessList list = new AccessList();
        list.rules.put(OWNER, mode >> 6 & ALL);
        list.rules.put(GROUP, mode >> 3 & ALL);
        list.rules.put(OTHERS, mode & ALL);
        return list;
    }

    /// @param rules the permissions of each entry, such as `u:games`
    public static AccessList of(Map<String, Integer> rules) {
        AccessList list = new AccessList();
        list.rules.putAll(rules);
        return list;
    }

    public Map<String, Integer> rules() {
        return Collections.unmodifiableMap(rules);
    }

    // --- text ---

    /// @param text entries in the short text form of acl(5); names must not contain commas
    static AccessList parse(List<String> text) {
        AccessList list = new AccessList();
        for (String rule : text) {
            int end = rule.lastIndexOf(':');
            String permissions = rule.substring(end);
            int bits = (permissions.contains("r") ? 4 : 0)
                    | (permissions.contains("w") ? 2 : 0)
                    | (permissions.contains("x") ? 1 : 0);
            list.rules.put(rule.substring(0, end), bits);
        }
        return list;
    }

    /// The entries as text, such as `u:games:r`.
    List<String> text() {
        return rules.entrySet().stream()
                .map(rule -> rule.getKey() + ":" + permissions(rule.getValue()))
                .toList();
    }

    private static String permissions(int bits) {
        String permissions = ((bits & 4) == 0 ? "" : "r") + ((bits & 2) == 0 ? "" : "w") + ((bits & 1) == 0 ? "" : "x");
        return permissions.isEmpty() ? "-" : permissions;
    }

    // --- binary format of the kernel ---

    public static AccessList decode(ByteBuffer attribute) {
        AccessList list = new AccessList();
        ByteBuffer in = attribute.order(ByteOrder.LITTLE_ENDIAN);

        in.position(in.position() + HEADER_BYTES);
        while (in.remaining() >= RULE_BYTES) {
            int tag = in.getShort();
            int permissions = in.getShort();
            int id = in.getInt();
            boolean isNamed = !TAGS.contains(tag);
            String who = KINDS.get(TAGS.indexOf(isNamed ? tag / 2 : tag)) + (isNamed ? id : "");
            list.rules.merge(who, permissions, (some, others) -> some & others);
        }
        return list;
    }

    /// Encodes the list for the kernel. An empty list is encoded as only the header, which makes the kernel
    /// remove the list.
    public ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + rules.size() * RULE_BYTES)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(VERSION);
        rules.forEach((who, permissions) -> {
            int tag = TAGS.get(KINDS.indexOf(kind(who)));
            out.putShort((short) (isNamed(who) ? 2 * tag : tag)).putShort(permissions.shortValue());
            out.putInt(isNamed(who) ? Integer.parseInt(who.substring(OWNER.length())) : -1);
        });
        return out.flip();
    }

    // --- access check ---

    public boolean isEmpty() {
        return rules.isEmpty();
    }

    /// The named users and groups, such as `u:games`.
    public List<String> named() {
        return rules.keySet().stream().filter(AccessList::isNamed).toList();
    }

    private int permissions(String who) {
        return rules.getOrDefault(who, 0);
    }

    /// Checks whether a user has all the requested permissions, see "Access check algorithm" in acl(5). Users and
    /// groups are given as numeric ids.
    ///
    /// @param groups the groups that the user belongs to
    /// @param owner the owner of the file
    /// @param group the group of the file
    public boolean allows(int wanted, int user, Set<Integer> groups, int owner, int group) {
        if (user == owner) {
            return has(permissions(OWNER), wanted);
        }
        if (rules.containsKey(MASK) && permissions(MASK) == 0) {
            // With an empty mask, Linux uses only the permission bits (acl_permission_check in fs/namei.c).
            return has(groups.contains(group) ? 0 : permissions(OTHERS), wanted);
        }
        if (rules.containsKey(OWNER + user)) {
            return has(masked(permissions(OWNER + user)), wanted);
        }
        List<Integer> asMember = rules.entrySet().stream()
                .filter(rule -> rule.getKey().startsWith(GROUP))
                .filter(rule -> groups.contains(
                        isNamed(rule.getKey()) ? Integer.parseInt(rule.getKey().substring(GROUP.length())) : group))
                .map(rule -> masked(rule.getValue()))
                .toList();
        return asMember.isEmpty()
                ? has(permissions(OTHERS), wanted)
                : asMember.stream().anyMatch(permissions -> has(permissions, wanted));
    }

    private static boolean has(int permissions, int wanted) {
        return (permissions & wanted) == wanted;
    }

    /// Applies the ACL mask, which limits all entries except those of the owner and of `o:` (others).
    private int masked(int permissions) {
        return permissions & rules.getOrDefault(MASK, ALL);
    }

    /// Returns the permission bits of a file that has this list. If the list has named users or groups, the group
    /// bits are the mask.
    public int mode() {
        int group = named().isEmpty() ? masked(permissions(GROUP)) : permissions(MASK);
        return permissions(OWNER) << 6 | group << 3 | permissions(OTHERS);
    }

    /// Returns the permission bits to use on a file system without ACLs. On such a file system, a named user gets
    /// the bits of the owning group or the bits of "others". Both sets of bits are therefore reduced, so that
    /// nobody gets more access than this ACL grants.
    public int modeAlone() {
        int group = masked(permissions(GROUP));
        int others = permissions(OTHERS);
        for (String who : named()) {
            others &= masked(permissions(who));
            group &= who.startsWith(GROUP) ? ALL : masked(permissions(who));
        }
        return permissions(OWNER) << 6 | group << 3 | others;
    }

    /// Returns this ACL, adjusted to the replicated permission bits `mode`. Normally `mode` equals [#modeAlone],
    /// and nothing changes. A difference means that somebody ran `chmod` on a node without ACL support. The
    /// changed bits then replace the corresponding permissions in the ACL. Changed group bits also become the
    /// mask, which limits the named users and groups.
    public AccessList under(int mode) {
        AccessList list = of(rules);
        list.rules.put(OWNER, mode >> 6 & ALL);
        int changed = mode ^ modeAlone();
        if ((changed >> 3 & ALL) != 0) {
            list.rules.put(GROUP, mode >> 3 & ALL);
            list.rules.put(MASK, mode >> 3 & ALL);
        }
        if ((changed & ALL) != 0) {
            list.rules.put(OTHERS, mode & ALL);
        }
        return list;
    }

    /// Returns this list for a copy that has another owner. The original's owner then falls into some other class,
    /// so no class may have a permission that the owner lacks.
    public AccessList forOtherOwner() {
        AccessList list = new AccessList();
        rules.forEach((who, permissions) ->
                list.rules.put(who, who.equals(MASK) ? permissions : permissions & permissions(OWNER)));
        return list;
    }

    /// Returns this list for a copy whose group has no members. The members of the original's group then count as
    /// others, so others may not have a permission that the group lacks.
    public AccessList forEmptyGroup() {
        AccessList list = of(rules);
        list.rules.put(OTHERS, permissions(OTHERS) & masked(permissions(GROUP)));
        return list;
    }

    /// Like [#forEmptyGroup], for a copy whose group has other members. On the original, these count as others or
    /// as members of a named group, so they get only what all of those have.
    public AccessList forOtherGroup() {
        AccessList list = forEmptyGroup();
        int common = list.permissions(OTHERS);
        for (String who : named()) {
            common &= who.startsWith(GROUP) ? permissions(who) : ALL;
        }
        list.rules.put(GROUP, common);
        return list;
    }

    /// Treats this list as a directory's default ACL, and returns the access ACL of a new entry in that
    /// directory. See "Object creation and default ACLs" in acl(5).
    ///
    /// @param mode the mode that the creating program requests
    public AccessList inherited(int mode) {
        AccessList list = of(rules);
        String group = rules.containsKey(MASK) ? MASK : GROUP;
        list.rules.put(OWNER, permissions(OWNER) & mode >> 6);
        list.rules.put(group, permissions(group) & mode >> 3);
        list.rules.put(OTHERS, permissions(OTHERS) & mode);
        return list;
    }

    /// Replaces names with ids, or ids with names. Entries that cannot be translated are dropped. The members of
    /// a dropped group would then get the permissions of "others". To avoid granting extra access, the
    /// permissions of "others" are limited to the permissions of the dropped group.
    ///
    /// @param translation maps a user or group, for example `u:games` to `u:5`; returns an empty string if there
    ///     is no translation
    public AccessList translated(UnaryOperator<String> translation) {
        AccessList list = new AccessList();
        rules.forEach((who, permissions) -> {
            String here = isNamed(who) ? translation.apply(who) : who;
            if (!here.isEmpty()) {
                list.rules.merge(here, permissions, (some, others) -> some & others);
            } else if (who.startsWith(GROUP)) {
                list.rules.merge(OTHERS, masked(permissions), (some, others) -> some & others);
            }
        });
        return list;
    }

    /// Returns this local ACL, plus the entries of the replicated ACL that this node could not set on its disk.
    ///
    /// @param agreed the replicated ACL
    /// @param left the replicated entries that this node was able to set, with names instead of ids
    AccessList completed(AccessList agreed, AccessList left) {
        if (isEmpty()) {
            return left.isEmpty() ? agreed : NONE;
        }
        AccessList list = of(rules);
        agreed.rules.forEach((who, permissions) -> {
            if (!left.rules.containsKey(who)) {
                list.rules.putIfAbsent(who, permissions);
            }
        });
        return list;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof AccessList list && rules.equals(list.rules);
    }

    @Override
    public int hashCode() {
        return rules.hashCode();
    }

    @Override
    public String toString() {
        return String.join(",", text());
    }
}
