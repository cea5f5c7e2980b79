package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// Translates owners and permissions from the local disk to the cluster; [Grants] translates them back. The
/// cluster replicates user and group names, but the disk stores ids. A node may not know a name, or may not be
/// permitted to set the owner. The folder index therefore stores both the replicated ("agreed") attributes and
/// the attributes that this node actually set. A local change is detected by comparing the disk with the
/// attributes that were actually set, so a substitute is never replicated. Thread-safe.
///
/// An entry with an empty name gets the owner of its directory. The name is empty for what an administrator
/// created through the API, and for what root created under release 1.2 or earlier. Such an entry gets a name
/// when somebody changes its owner, replaces it, or makes it private.
///
/// A cluster can switch to replicating numeric ids instead of names. The switch itself changes no entry. Each
/// owner and group keeps its replicated value until somebody changes it on a disk.
public final class Owners {
    private final OwnerRules rules;
    private final Principals principals;
    private final Accounts users;
    private final Accounts groups;
    private final Xattrs xattrs;
    private final Grants grants;
    private final UnsetOwners unset;

    /// @param clock a monotonic clock in nanoseconds
    /// @param selection returns which extended attributes the cluster currently replicates
    public Owners(
            MachineAccounts accounts, LongSupplier clock, OwnerRules rules, Supplier<AttributeSelection> selection) {
        this.rules = rules;
        this.principals = Principals.of(accounts, clock, rules.isByNumber());
        this.users = principals.users();
        this.groups = principals.groups();
        this.xattrs = new Xattrs(selection);
        this.grants = new Grants(principals, rules.isByNumber());
        this.unset = new UnsetOwners(principals, rules, xattrs);
    }

    /// Creates an instance for callers that do not read or write extended attributes.
    public Owners(LongSupplier clock, OwnerRules rules) {
        this(MachineAccounts.SYSTEM, clock, rules, () -> AttributeSelection.NONE);
    }

    public Xattrs xattrs() {
        return xattrs;
    }

    public Grants grants() {
        return grants;
    }

    public UnsetOwners unset() {
        return unset;
    }

    Principals principals() {
        return principals;
    }

    public boolean isByNumber() {
        return rules.isByNumber().getAsBoolean();
    }

    public boolean hasLongLists() {
        return rules.hasLongLists().getAsBoolean();
    }

    /// Returns the attributes to replicate for a new entry on disk.
    public Attributes attributesOf(Stamp now) {
        Attributes owned = now.attributes().ownedBy(users.agreedName(now.owner()), groups.agreedName(now.group()));
        return allowing(owned, lists(now), AccessLists.NONE, AccessLists.NONE)
                .withDirectoryBits(now.directoryBits())
                .with(Xattrs.of(now, ExtendedAttributes.NONE, null));
    }

    /// Returns the attributes to replicate for a new entry in a replicated directory. The entry may have inherited
    /// a substitute for the directory's group, and then gets the name that the substitute stands for.
    ///
    /// @param agreed the replicated attributes of the directory
    public Attributes attributesBelow(Stamp now, Attributes agreed, Stamp directory) {
        Attributes seen = attributesOf(now);
        boolean isInherited = (directory.mode() & Attributes.SETGID) != 0 && now.group() == directory.group();
        String group = isInherited ? AccessLists.groupIn(agreed.group()) : "";
        boolean isSubstitute =
                group.isEmpty() ? isInherited && groups.isSubstitute(now.group()) : !groups.denotes(group, now.group());
        return isSubstitute ? seen.ownedBy(seen.owner(), field(group, AccessLists.in(seen.group()))) : seen;
    }

    /// Returns the attributes to replicate for a known entry on disk. If nobody has changed the attributes on disk
    /// since this node set them, the result equals `agreed`.
    ///
    /// @param agreed the last replicated attributes
    /// @param left the stat data from when this node last set or recorded the attributes
    public Attributes attributesOf(Stamp now, Attributes agreed, Stamp left) {
        // If the entry has a new inode, treat the setgid and sticky bits as changed. A new directory does not
        // keep the bits of the old entry, and a file never has these bits.
        int bits = now.directoryBits();
        int changed = now.isSameInode(left) ? bits ^ left.directoryBits() : Attributes.DIRECTORY_BITS;
        // A concurrent change can give a symlink's entry an access control list, which no disk has.
        boolean replacesSymlink = left.kind() == Kind.SYMLINK && now.kind() != Kind.SYMLINK;
        return edited(now, replacesSymlink ? withoutLists(agreed) : agreed, left)
                .withDirectoryBits((agreed.directoryBits() & ~changed) | (bits & changed))
                .with(Xattrs.of(now, agreed.extended(), left));
    }

    /// Like [#attributesOf(Stamp, Attributes, Stamp)], for an entry that this node was giving the attributes
    /// `intended` when it stopped. Permissions that the node has narrowed are not mistaken for a user's change.
    public Attributes attributesAfter(Attributes intended, Stamp now, Attributes agreed, Stamp left) {
        if (isAllowedAs(now, left)
                || !grants.hasPermissionsOf(intended, now, Precedent.ofEntry(left, agreed, intended))) {
            return attributesOf(now, agreed, left);
        }
        Attributes allowed = new Attributes(
                (intended.mode() & Attributes.MODE_MASK) | agreed.directoryBits(),
                agreed.mtimeNanos(),
                agreed.owner(),
                field(AccessLists.groupIn(agreed.group()), AccessLists.in(intended.group())),
                agreed.extended());
        return attributesOf(now, allowed, left.allowing(now.attributes().mode(), now.lists()));
    }

    /// Whether attributes name a substitute by its number. A program has then copied the owner of another file.
    public static boolean namesSubstitute(Attributes seen) {
        return isSubstituteNumber(seen.owner()) || isSubstituteNumber(AccessLists.groupIn(seen.group()));
    }

    private static boolean isSubstituteNumber(String name) {
        return Accounts.isReserved(Accounts.number(name));
    }

    /// Replaces the substitutes in `seen` with the names that they stand for on a file that was saved over. An
    /// editor gives its temporary file the owner of the file that it will replace.
    public Attributes savedOver(Attributes seen, Attributes replaced) {
        boolean isGroup = isSubstituteNumber(AccessLists.groupIn(seen.group()));
        return seen.ownedBy(
                isSubstituteNumber(seen.owner()) ? replaced.owner() : seen.owner(),
                isGroup ? field(AccessLists.groupIn(replaced.group()), AccessLists.in(seen.group())) : seen.group());
    }

    private Attributes edited(Stamp now, Attributes agreed, Stamp left) {
        Attributes seen = now.attributes();
        boolean isSameTime = seen.mtimeNanos() == left.attributes().mtimeNanos();
        boolean isAllowedAsBefore = isAllowedAs(now, left);
        // A new inode with the old time is a copy, as after the folder was moved to another disk.
        boolean isReplaced = !now.isSameInode(left) && !isSameTime;
        boolean needsName = isReplaced || (!isAllowedAsBefore && left.lists() != null && isPrivate(now));
        String agreedGroup = AccessLists.groupIn(agreed.group());
        String group = name(groups, now.group(), left.group(), agreedGroup, needsName);
        Attributes owned = new Attributes(
                seen.mode(),
                isSameTime ? agreed.mtimeNanos() : seen.mtimeNanos(),
                name(users, now.owner(), left.owner(), agreed.owner(), needsName),
                group);
        AccessLists lists = AccessLists.in(agreed.group());
        if (isAllowedAsBefore) {
            return new Attributes(
                    agreed.mode(),
                    owned.mtimeNanos(),
                    owned.owner(),
                    group.equals(agreedGroup) ? agreed.group() : field(group, lists));
        }
        return allowing(owned, now.lists() == null ? lists(left) : lists(now), lists, lists(left));
    }

    /// Whether the permission bits and the access control lists are unchanged.
    private static boolean isAllowedAs(Stamp now, Stamp left) {
        return now.attributes().mode() == left.attributes().mode()
                && (now.lists() == null || lists(now).equals(lists(left)));
    }

    private static boolean isPrivate(Stamp now) {
        return now.attributes().isPrivate() || !lists(now).access().isEmpty();
    }

    /// Returns the name to replicate for the owner or group of a known entry.
    ///
    /// @param left the id that the entry had when `agreed` was recorded
    /// @param needsName whether an empty name has to be replaced even if the id is unchanged
    private String name(Accounts accounts, int id, int left, String agreed, boolean needsName) {
        boolean isLeft = id == left && !(needsName && agreed.isEmpty());
        return isLeft || accounts.isSubstitute(id) || Accounts.number(agreed) == id ? agreed : accounts.agreedName(id);
    }

    /// Replaces the user and group names in the replicated attributes with the numeric ids that the entry has on
    /// this node. Any setgid and sticky bits that are set locally are added to the replicated bits.
    ///
    /// @param left the entry's stat data from the folder index, recorded together with `agreed`
    /// @return empty if this node could not set all replicated attributes. Replicating the local ids would then
    ///     change who has access
    public Optional<Attributes> inNumbers(Attributes agreed, Stamp left) {
        AccessLists lists = AccessLists.in(agreed.group());
        if (!unset.hasOwnersOf(agreed, left)
                || lists.named().stream().anyMatch(who -> principals.id(who).isEmpty())) {
            return Optional.empty();
        }
        AccessLists numbered = lists.translated(who -> principals.name(principals.id(who)));
        String listed = field(groups.agreedName(left.group()), numbered);
        return Optional.of(agreed.ownedBy(users.agreedName(left.owner()), listed)
                        .withDirectoryBits(agreed.directoryBits() | left.directoryBits()))
                .filter(_ -> AccessLists.in(listed).equals(numbered));
    }

    /// Whether the owner, the group, and all users and groups in the access control lists are numeric ids.
    public static boolean hasNumbersOnly(Attributes agreed) {
        return Accounts.isNumber(agreed.owner())
                && Accounts.isNumber(AccessLists.groupIn(agreed.group()))
                && AccessLists.in(agreed.group()).named().stream()
                        .allMatch(who -> Accounts.isNumber(Principals.account(who)));
    }

    // --- access control lists ---

    /// Returns the attributes without access control lists. This is what an older release without ACL support
    /// would have set on disk.
    public static Attributes withoutLists(Attributes attributes) {
        return attributes.ownedBy(attributes.owner(), AccessLists.groupIn(attributes.group()));
    }

    static AccessLists lists(Stamp stamp) {
        return stamp.lists() == null ? AccessLists.NONE : AccessLists.parse(stamp.lists());
    }

    /// Builds the `group` field of the replicated attributes. Omits lists that the cluster cannot take.
    String field(String group, AccessLists lists) {
        String field = lists.behind(group);
        return hasLongLists() || Attributes.isName(field) ? field : group;
    }

    /// Adds the local access control lists to the attributes, in their replicated form. Lists that cannot be
    /// replicated are omitted.
    ///
    /// @param seen the attributes as found on disk; the group field does not include ACLs yet
    Attributes allowing(Attributes seen, AccessLists now, AccessLists agreed, AccessLists left) {
        if (now.isEmpty() && agreed.isEmpty()) {
            return seen;
        }
        UnaryOperator<String> names = namesIn(agreed);
        AccessLists lists = now.translated(names).completed(agreed, left.translated(names));
        int mode = now.access().isEmpty() ? seen.mode() : lists.access().modeAlone();
        return new Attributes(mode, seen.mtimeNanos(), seen.owner(), field(seen.group(), lists.besideMode()));
    }

    /// Returns the translation from a principal by id, such as `u:5`, to its replicated form.
    ///
    /// If the replicated ACL has a name for an id, that name is kept even after the cluster has switched to numeric
    /// ids. Otherwise this node would assume that it had failed to set the named entry, and the entry could never
    /// be removed from the ACL.
    private UnaryOperator<String> namesIn(AccessLists agreed) {
        Map<String, String> known = new HashMap<>();
        if (isByNumber()) {
            agreed.named().forEach(who -> known.putIfAbsent(principals.id(who), who));
        }
        return who -> known.computeIfAbsent(who, principals::name);
    }

    /// Whether a file may have access control lists that are missing from its folder index record. Older releases
    /// did not record the lists. For such an old record, this method checks the file on disk. The check is no
    /// longer needed once the whole folder has been compared with the catalog.
    ///
    /// @param recorded the recorded stat data, which still matches the file
    public boolean mayMissLists(FolderRoot root, RelativePath path, Stamp recorded) {
        if (recorded.lists() != null || unset.hasComparedAll()) {
            return false;
        }
        try {
            Stamp now = root.statWithLists(path);
            return now == null || !"".equals(now.lists());
        } catch (FolderException unreadable) {
            return true;
        }
    }
}
