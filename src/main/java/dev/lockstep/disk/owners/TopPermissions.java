package dev.lockstep.disk.owners;

import static dev.lockstep.base.model.Attributes.ROOT;
import static dev.lockstep.base.model.Attributes.SETGID;
import static dev.lockstep.base.model.Attributes.STICKY;

import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.folder.metadata.AccessLists;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The owner, group and permissions of a folder's top directory, in a form that can be compared between servers.
/// The top directory has no entry in the catalog, so these values are not replicated like those of a file.
///
/// Servers may disagree about who belongs to a group. The comparisons therefore assume that any user may belong
/// to any group. They follow the "Access check algorithm" of acl(5).
///
/// @param owner `root`, a user name, or a number such as `+1001`. The group and the names in the ACLs have the
///     same form
/// @param directoryBits the setgid and sticky bits
/// @param lists the ACLs. The access ACL is never empty, because it also holds the permission bits
/// @param isByNumber whether every account except root is given as a number
/// @param isOwnedByNode whether the owner is the account that runs the node, which may access all files anyway
public record TopPermissions(
        String owner, String group, int directoryBits, AccessLists lists, boolean isByNumber, boolean isOwnedByNode) {

    private static final String USER = "u:";
    private static final String GROUP = "g:";
    private static final String MASK = "m:";
    private static final String OTHERS = "o:";
    private static final int ALL = 7;

    /// Returns whether this directory gives some account a right that `other` denies to it. Root and the account
    /// of this directory's node do not count.
    public boolean isMoreOpenThan(TopPermissions other) {
        Map<String, Integer> here = grants();
        Map<String, Integer> there = other.grants();
        boolean lacksSticky = (other.directoryBits & ~directoryBits & STICKY) != 0;
        return here.entrySet().stream()
                .filter(grant -> !grant.getKey().equals(USER + ROOT))
                .filter(grant -> !(isOwnedByNode && grant.getKey().equals(USER + owner)))
                .anyMatch(grant -> (grant.getValue() & ~certain(grant.getKey(), here, there)) != 0
                        || (lacksSticky
                                && (grant.getValue() & LocalUsers.WRITE) != 0
                                && !grant.getKey().equals(USER + other.owner)));
    }

    /// Returns the owner, group and access ACL of `limit`, without the rights that this directory denies. The node
    /// keeps a directory that it owns, because it may lack the privileges to write to another user's directory.
    /// The default ACL stays, because it gives no access to the cluster's files.
    public TopPermissions narrowedTo(TopPermissions limit) {
        Map<String, Integer> here = grants();
        Map<String, Integer> there = limit.grants();
        Map<String, Integer> rules = rules(limit.lists.access());
        rules.replaceAll((who, rights) -> switch (who) {
            case USER -> isOwnedByNode ? ALL : rights;
            case MASK -> rights;
            case GROUP -> rights & certain(GROUP + limit.group, there, here);
            default -> rights & certain(who, there, here);
        });
        int setgid = (group.equals(limit.group) ? directoryBits : limit.directoryBits) & SETGID;
        return new TopPermissions(
                isOwnedByNode ? owner : limit.owner,
                limit.group,
                setgid | ((directoryBits | limit.directoryBits) & STICKY),
                new AccessLists(AccessList.of(rules), lists.defaults()),
                isByNumber,
                isOwnedByNode);
    }

    /// Returns these permissions for a directory whose group is not [#group()]. The members of both groups then
    /// change places with the other users, so each of them gets only the rights that all of them have.
    TopPermissions withoutGroup() {
        AccessLists narrowed = new AccessLists(lists.access().forOtherGroup(), lists.defaults());
        return new TopPermissions(owner, group, directoryBits & ~SETGID, narrowed, isByNumber, isOwnedByNode);
    }

    /// Returns these permissions with all rights for the owner, which a node needs to write to its own directory.
    TopPermissions writableByOwner() {
        Map<String, Integer> rules = rules(lists.access());
        rules.put(USER, ALL);
        AccessLists writable = new AccessLists(AccessList.of(rules), lists.defaults());
        return new TopPermissions(owner, group, directoryBits, writable, isByNumber, isOwnedByNode);
    }

    /// Returns the effective rights of each user and group, such as `u:alice`, and of the others, `o:`. The owner
    /// has all rights, because the owner can change the mode.
    private Map<String, Integer> grants() {
        Map<String, Integer> rules = rules(lists.access());
        int mask = rules.getOrDefault(MASK, ALL);
        Map<String, Integer> grants = new TreeMap<>();
        // With an empty mask, Linux ignores the named entries (acl_permission_check in fs/namei.c).
        if (mask != 0) {
            lists.access().named().forEach(who -> grants.put(who, rules.getOrDefault(who, 0) & mask));
        }
        grants.merge(GROUP + group, rules.getOrDefault(GROUP, 0) & mask, (one, other) -> one | other);
        grants.put(USER + owner, ALL);
        grants.put(OTHERS, rules.getOrDefault(OTHERS, 0));
        return grants;
    }

    /// Returns the rights that `there` is certain to give to every account that gets its rights through the entry
    /// `who` of `here`.
    private static int certain(String who, Map<String, Integer> here, Map<String, Integer> there) {
        if (who.startsWith(USER)) {
            return there.getOrDefault(who, common(there, other -> !other.startsWith(USER)));
        }
        Predicate<String> isOnlyThere = other -> !here.containsKey(other) && !other.equals(USER + ROOT);
        int asUser = common(there, other -> other.startsWith(USER) && isOnlyThere.test(other));
        if (who.equals(OTHERS)) {
            return common(there, other -> other.equals(OTHERS) || isOnlyThere.test(other));
        }
        return asUser & there.getOrDefault(who, common(there, other -> !other.startsWith(USER)));
    }

    private static int common(Map<String, Integer> grants, Predicate<String> which) {
        return grants.entrySet().stream()
                .filter(grant -> which.test(grant.getKey()))
                .mapToInt(Map.Entry::getValue)
                .reduce(ALL, (one, other) -> one & other);
    }

    private static Map<String, Integer> rules(AccessList list) {
        return new TreeMap<>(list.rules());
    }

    /// Returns a short description for messages, such as `alice:staff 2770 with an ACL`.
    public String text() {
        return String.format(
                Locale.ROOT,
                "%s:%s %03o%s",
                owner,
                group,
                directoryBits | lists.access().mode(),
                lists.access().named().isEmpty() ? "" : " with an ACL");
    }
}
