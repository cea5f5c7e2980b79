package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.ExtendedAttributes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.AttributeSelection;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Translates owners and permissions between the cluster and the local disk. The cluster replicates user and
/// group names, but the disk stores ids. A node may not know a name, or may not be permitted to set the owner.
/// The folder index therefore stores both the replicated ("agreed") attributes and the attributes that this node
/// actually set. A local change is detected by comparing the disk with the attributes that were actually set.
/// Thread-safe.
///
/// An empty name lets each node choose the owner. The name is empty for a file that root created, and for a file
/// whose owner had no name under an older release. Such a file gets an owner name only when somebody changes its
/// owner on disk.
///
/// A cluster can switch to replicating numeric ids instead of names. It then also replicates root as an owner,
/// and the setgid and sticky bits of directories. The switch itself changes no entry. Each owner, group and bit
/// keeps its replicated value until somebody changes it on a disk.
public final class Owners {
    /// The maximum number of ownership problems that `lockstep status` shows.
    private static final int UNSET_MAX = 10;

    private static final int GROUP_READS = 040;
    private static final int OTHERS_READ = 04;

    /// The owner name that is replicated after `chown root`. Another node makes root the owner only if root also
    /// owns the file's parent directory on that node.
    static final String ROOT = "root";

    private final BooleanSupplier isByNumber;
    private final Accounts users;
    private final Accounts groups;
    private final Xattrs xattrs;
    private volatile Set<String> unset = new ConcurrentSkipListSet<>();
    private volatile Set<String> unsetBefore = Set.of();
    private volatile boolean wereCompared;

    /// @param clock a monotonic clock in nanoseconds
    /// @param isByNumber whether the cluster currently replicates owners by number
    /// @param selection returns which extended attributes the cluster currently replicates
    public Owners(LongSupplier clock, BooleanSupplier isByNumber, Supplier<AttributeSelection> selection) {
        this.xattrs = new Xattrs(selection);
        this.isByNumber = isByNumber;
        this.users = Accounts.users(clock, isByNumber);
        this.groups = Accounts.groups(clock, isByNumber);
    }

    /// Creates an instance for callers that do not read or write extended attributes.
    public Owners(LongSupplier clock, BooleanSupplier isByNumber) {
        this(clock, isByNumber, () -> AttributeSelection.NONE);
    }

    public Xattrs xattrs() {
        return xattrs;
    }

    public boolean isByNumber() {
        return isByNumber.getAsBoolean();
    }

    /// Returns the attributes to replicate for an entry on disk. If nobody has changed the attributes on disk
    /// since this node set them, the result equals `agreed`.
    ///
    /// @param agreed the last replicated attributes; null for a new entry
    /// @param left the stat data from when this node last set or recorded the attributes
    public Attributes attributesOf(Stamp now, @Nullable Attributes agreed, @Nullable Stamp left) {
        ExtendedAttributes extended =
                Xattrs.of(now, agreed == null ? ExtendedAttributes.NONE : agreed.extended(), left);
        return permissionsOf(now, agreed, left).with(extended);
    }

    private Attributes permissionsOf(Stamp now, @Nullable Attributes agreed, @Nullable Stamp left) {
        int bits = isByNumber() ? now.directoryBits() : 0;
        if (agreed == null || left == null) {
            Attributes owned = now.attributes().ownedBy(users.agreedName(now.owner()), groups.agreedName(now.group()));
            return allowing(owned, lists(now), AccessLists.NONE, AccessLists.NONE)
                    .withDirectoryBits(bits);
        }
        // If the entry has a new inode, treat the setgid and sticky bits as changed. A new directory does not
        // keep the bits of the old entry, and a file never has these bits.
        int changed =
                !now.isSameInode(left) ? Attributes.DIRECTORY_BITS : isByNumber() ? bits ^ left.directoryBits() : 0;
        // A concurrent change can give a symlink's entry an access control list, which no disk has.
        boolean replacesSymlink = left.kind() == Kind.SYMLINK && now.kind() != Kind.SYMLINK;
        return edited(now, replacesSymlink ? withoutLists(agreed) : agreed, left)
                .withDirectoryBits((agreed.directoryBits() & ~changed) | (bits & changed));
    }

    private Attributes edited(Stamp now, Attributes agreed, Stamp left) {
        Attributes seen = now.attributes();
        Attributes before = left.attributes();
        boolean isSameFile = now.isSameInode(left);
        String agreedGroup = AccessLists.groupIn(agreed.group());
        boolean isGroupLeft = isLeft(now.group(), left.group(), agreedGroup, isSameFile);
        boolean isOwnerLeft = isLeft(now.owner(), left.owner(), agreed.owner(), isSameFile);
        String group = isGroupLeft ? agreedGroup : given(groups, now.group(), agreedGroup, isSameFile);
        Attributes owned = new Attributes(
                seen.mode(),
                seen.mtimeNanos() == before.mtimeNanos() ? agreed.mtimeNanos() : seen.mtimeNanos(),
                isOwnerLeft ? agreed.owner() : given(users, now.owner(), agreed.owner(), isSameFile),
                group);
        AccessLists lists = AccessLists.in(agreed.group());
        if (seen.mode() == before.mode() && (now.lists() == null || lists(now).equals(lists(left)))) {
            return new Attributes(
                    agreed.mode(),
                    owned.mtimeNanos(),
                    owned.owner(),
                    isGroupLeft ? agreed.group() : lists.behind(group));
        }
        return allowing(owned, now.lists() == null ? lists(left) : lists(now), lists, lists(left));
    }

    /// Whether the user or group id on disk is unchanged, so that the replicated name remains valid.
    ///
    /// There is one exception in a cluster that replicates numeric ids. If root replaces a file that has no
    /// replicated owner, the id counts as changed, although it was 0 before too.
    private boolean isLeft(int id, int left, String agreed, boolean isSameFile) {
        return id == left && (isSameFile || id != 0 || !agreed.isEmpty() || !isByNumber());
    }

    /// Returns the name to replicate for an owner or group that a program has set.
    ///
    /// @param isSameFile false if the file was replaced by a new file. If root owns the new file, the result is
    ///     empty, so that the other nodes choose the owner
    private String given(Accounts accounts, int id, String agreed, boolean isSameFile) {
        if (isByNumber()) {
            return accounts.agreedName(id);
        }
        if (isSet(agreed, id)) {
            return agreed;
        }
        return id == 0 && isSameFile ? ROOT : accounts.agreedName(id);
    }

    /// Whether the replicated owner `agreed` denotes the id on disk without any name lookup. That is the case for
    /// `root` and the id 0, and for a numeric owner such as `+1001` and the id 1001.
    private static boolean isSet(String agreed, int id) {
        return id == 0 ? agreed.equals(ROOT) : id != Accounts.UNKNOWN && Accounts.number(agreed) == id;
    }

    /// Replaces the user and group names in the replicated attributes with the numeric ids that the entry has on
    /// this node. Any setgid and sticky bits that are set locally are added to the replicated bits.
    ///
    /// @param left the entry's stat data from the folder index, recorded together with `agreed`
    /// @return empty if this node could not set all replicated attributes. Replicating the local ids would then
    ///     change who has access
    public Optional<Attributes> inNumbers(Attributes agreed, Stamp left) {
        String group = AccessLists.groupIn(agreed.group());
        AccessLists lists = AccessLists.in(agreed.group());
        if (!isAsAgreed(agreed.owner(), users, left.owner())
                || !isAsAgreed(group, groups, left.group())
                || privateFileReader(agreed, left).isPresent()
                || lists.named().stream().anyMatch(who -> id(who).isEmpty())) {
            return Optional.empty();
        }
        AccessLists numbered = lists.translated(who -> name(id(who), AccessLists.NONE));
        String listed = numbered.behind(groups.agreedName(left.group()));
        return Optional.of(agreed.ownedBy(users.agreedName(left.owner()), listed)
                        .withDirectoryBits(agreed.directoryBits() | left.directoryBits()))
                .filter(_ -> AccessLists.in(listed).equals(numbered));
    }

    /// Whether the owner, the group, and all users and groups in the access control lists are numeric ids.
    public static boolean hasNumbersOnly(Attributes agreed) {
        return Accounts.isNumber(agreed.owner())
                && Accounts.isNumber(AccessLists.groupIn(agreed.group()))
                && AccessLists.in(agreed.group()).named().stream().allMatch(who -> Accounts.isNumber(who.substring(2)));
    }

    /// Returns the attributes without access control lists. This is what an older release without ACL support
    /// would have set on disk.
    public static Attributes withoutLists(Attributes attributes) {
        return attributes.ownedBy(attributes.owner(), AccessLists.groupIn(attributes.group()));
    }

    static AccessLists lists(Stamp stamp) {
        return stamp.lists() == null ? AccessLists.NONE : AccessLists.parse(stamp.lists());
    }

    /// Adds the local access control lists to the attributes, in their replicated form. Lists that cannot be
    /// replicated are omitted.
    ///
    /// @param seen the attributes as found on disk; the group field does not include ACLs yet
    private Attributes allowing(Attributes seen, AccessLists now, AccessLists agreed, AccessLists left) {
        if (now.isEmpty() && agreed.isEmpty()) {
            return seen;
        }
        AccessLists before = left.translated(who -> name(who, agreed));
        AccessLists lists = now.translated(who -> name(who, agreed))
                .completed(agreed, before)
                .besideMode();
        int mode = now.access().isEmpty()
                ? seen.mode()
                : now.completed(agreed, before).access().modeAlone();
        boolean isNamed =
                now.named().stream().noneMatch(who -> name(who, agreed).isEmpty());
        return new Attributes(
                mode, seen.mtimeNanos(), seen.owner(), isNamed ? lists.behind(seen.group()) : seen.group());
    }

    /// @param who a user or group given by id, such as `u:5`
    /// @return the same user or group by name, such as `u:games`; empty if it cannot be replicated
    private String name(String who, AccessLists agreed) {
        // If the replicated ACL has a name for this id, keep that name even after the cluster has switched to
        // numeric ids. Otherwise this node would assume that it had failed to set the named entry, and the
        // entry could never be removed from the ACL.
        for (String known : isByNumber() ? agreed.named() : List.<String>of()) {
            if (id(known).equals(who)) {
                return known;
            }
        }
        int id = Integer.parseInt(who.substring(2));
        String name = id == 0 && !isByNumber() ? ROOT : accounts(who).agreedName(id);
        return name.isEmpty() ? "" : who.substring(0, 2) + name;
    }

    private String id(String who) {
        String name = who.substring(2);
        int id = name.equals(ROOT) ? 0 : accounts(who).id(name);
        return id == Accounts.UNKNOWN ? "" : who.substring(0, 2) + id;
    }

    private Accounts accounts(String who) {
        return who.startsWith("u") ? users : groups;
    }

    /// Whether a file may have access control lists that are missing from its folder index record. Older releases
    /// did not record the lists. For such an old record, this method checks the file on disk. The check is no
    /// longer needed once the whole folder has been compared with the catalog.
    ///
    /// @param recorded the recorded stat data, which still matches the file
    public boolean mayMissLists(FolderRoot root, RelativePath path, Stamp recorded) {
        if (recorded.lists() != null || wereCompared) {
            return false;
        }
        try {
            Stamp now = root.statWithLists(path);
            return now == null || !"".equals(now.lists());
        } catch (FolderException unreadable) {
            return true;
        }
    }

    // --- setting owners and permissions ---

    /// Chooses the owner and group that an existing entry gets if the wanted owner and group cannot be set. The
    /// fallback is normally the current owner. If the wanted owner is root and root owns the parent directory,
    /// the fallback is root. The same rule applies to the group.
    ///
    /// @return stat data with the fallback owner and group, to be passed to [#give] as `like`
    public static Stamp like(Attributes wanted, Stamp now, Location at) throws FolderException {
        boolean isOwner = wanted.owner().equals(ROOT);
        boolean isGroup = AccessLists.groupIn(wanted.group()).equals(ROOT);
        Stamp directory = isOwner || isGroup ? at.root().stat(at.path().parent()) : null;
        return directory == null
                ? now
                : now.ownedBy(
                        isOwner && directory.owner() == 0 ? 0 : now.owner(),
                        isGroup && directory.group() == 0 ? 0 : now.group());
    }

    /// Returns the attributes to set on an existing entry: `wanted`, plus any setgid and sticky bits that are set
    /// locally but were never replicated.
    ///
    /// @param before the previous replicated attributes of the entry
    public static Attributes keepingOwnBits(Attributes wanted, Attributes before, Stamp now) {
        return wanted.withDirectoryBits(wanted.directoryBits() | (now.directoryBits() & ~before.directoryBits()));
    }

    /// Sets the owner and permissions of an entry. If the wanted user or group does not exist on this node or
    /// cannot be set, the owner or group of `like` is used instead.
    ///
    /// @param now the current stat data of the entry, including its access control lists
    /// @param like the stat data of the replaced entry, or of the parent directory
    /// @return a copy of `now` with the new owner and permissions
    public Stamp give(Attributes wanted, Stamp now, Stamp like, EntryPermissions rights) throws FolderException {
        Stamp owned = giveAway(wanted, now, like, rights);
        if (now.kind() == Kind.SYMLINK) {
            return owned;
        }
        Stamp allowed = allow(wanted.withDirectoryBits(0), owned, rights);
        return now.kind() == Kind.DIRECTORY && isByNumber()
                ? allowed.withDirectoryBits(rights.setDirectoryBits(wanted.directoryBits()))
                : allowed;
    }

    private Stamp allow(Attributes wanted, Stamp owned, EntryPermissions rights) throws FolderException {
        AccessLists agreed = AccessLists.in(wanted.group());
        boolean hasLists = owned.lists() != null && !owned.lists().isEmpty();
        if (hasLists || !agreed.isEmpty()) {
            AccessList access = agreed.access().isEmpty()
                    ? AccessList.of(wanted.mode())
                    : agreed.access().under(wanted.mode()).translated(this::id);
            String lists = new AccessLists(access, agreed.defaults().translated(this::id))
                    .besideMode()
                    .toString();
            if (rights.setLists(access.mode(), lists)) {
                return owned.allowing(access.mode(), lists);
            }
        }
        rights.setMode(wanted.mode());
        return owned.allowing(wanted.mode(), "");
    }

    /// Whether a file already has the wanted modification time, and the owner and permissions that [#give] would
    /// set.
    public boolean isGiven(Attributes wanted, Stamp now, Stamp like) {
        return now.mode() == wanted.mode()
                && now.mtimeNanos() == wanted.mtimeNanos()
                && "".equals(now.lists())
                && AccessLists.in(wanted.group()).isEmpty()
                && owned(wanted, now, like).equals(now);
    }

    /// Whether a file already has the wanted numeric owner, group and permissions. This is the usual case after
    /// names were converted to numeric ids. Callers should then skip [#give], because its only effect would be to
    /// clear the file's setuid and setgid bits.
    public boolean hasNumbersOf(Attributes wanted, Stamp now) {
        return isByNumber()
                && now.kind() == Kind.FILE
                && hasNumbersOnly(wanted)
                && isGiven(wanted, now.allowing(now.attributes().mode(), now.lists()), now);
    }

    private Stamp owned(Attributes wanted, Stamp now, Stamp like) {
        int owner = users.id(wanted.owner());
        int group = groups.id(AccessLists.groupIn(wanted.group()));
        return now.ownedBy(
                owner == Accounts.UNKNOWN ? like.owner() : owner, group == Accounts.UNKNOWN ? like.group() : group);
    }

    private Stamp giveAway(Attributes wantedAttributes, Stamp now, Stamp like, EntryPermissions rights)
            throws FolderException {
        Stamp wanted = owned(wantedAttributes, now, like);
        if (wanted.equals(now) || rights.chown(wanted.owner(), wanted.group())) {
            return wanted;
        }
        // Setting both failed, but the process may be permitted to set only the owner or only the group.
        return now.ownedBy(
                allowed(now.owner(), wanted.owner(), like.owner(), id -> rights.chown(id, Accounts.UNKNOWN)),
                allowed(now.group(), wanted.group(), like.group(), id -> rights.chown(Accounts.UNKNOWN, id)));
    }

    private interface Setter {
        boolean to(int id) throws FolderException;
    }

    private static int allowed(int now, int wanted, int like, Setter setter) throws FolderException {
        if (wanted == now || setter.to(wanted)) {
            return wanted;
        }
        return like != now && like != wanted && setter.to(like) ? like : now;
    }

    // --- owners that could not be set ---

    /// Compares the owner, group, access control lists and extended attributes on disk with the replicated
    /// values. Any differences are recorded for `lockstep status`.
    ///
    /// @param file the name of the file, for the message
    public void compare(Attributes agreed, Stamp left, Name file) {
        if (unset.size() >= UNSET_MAX) {
            return;
        }
        Xattrs.problem(agreed.extended(), left, file).ifPresent(unset::add);
        compare("user ", agreed.owner(), users, left.owner());
        compare("group ", AccessLists.groupIn(agreed.group()), groups, left.group());
        privateFileReader(agreed, left)
                .map(who -> who + " can read root's private file ")
                .filter(start -> unset.stream().noneMatch(line -> line.startsWith(start)))
                .ifPresent(start -> unset.add(start + file + " here"));
        AccessLists lists = AccessLists.in(agreed.group());
        if (lists.isEmpty() && (left.lists() == null || left.lists().isEmpty())) {
            return;
        }
        boolean hasLists = !lists(left).besideMode().isEmpty();
        for (String who : lists.named()) {
            if (id(who).isEmpty()) {
                unset.add((who.startsWith("u") ? "user " : "group ") + unset(who.substring(2), accounts(who)));
            }
        }
        if (!hasLists && !lists.translated(this::id).besideMode().isEmpty()) {
            unset.add("access control lists are not set here");
        } else if (hasLists && lists.isEmpty()) {
            unset.add("the access control list of " + file
                    + " is not replicated: the list is too long, or was set while an older release was running");
        }
    }

    /// Returns the local user or group that can read a file which only root was meant to read. This happens if
    /// root created a private file on another node. On this node, the file gets the owner and group of its parent
    /// directory.
    private Optional<String> privateFileReader(Attributes agreed, Stamp left) {
        if ((agreed.mode() & OTHERS_READ) != 0) {
            return Optional.empty();
        }
        if (agreed.owner().isEmpty() && left.owner() != 0) {
            return Optional.of("user " + shown(users, left.owner()));
        }
        boolean isGroup = (agreed.mode() & GROUP_READS) != 0
                && AccessLists.groupIn(agreed.group()).isEmpty()
                && left.group() != 0;
        return isGroup ? Optional.of("group " + shown(groups, left.group())) : Optional.empty();
    }

    private static String shown(Accounts accounts, int id) {
        String name = accounts.name(id);
        return name.isEmpty() ? Integer.toUnsignedString(id) : name;
    }

    private void compare(String kind, String name, Accounts accounts, int left) {
        if (!isAsAgreed(name, accounts, left)) {
            unset.add(kind + unset(name, accounts));
        }
    }

    private static boolean isAsAgreed(String name, Accounts accounts, int left) {
        return name.isEmpty() || isSet(name, left) || accounts.id(name) == left;
    }

    private String unset(String name, Accounts accounts) {
        if (name.equals(Accounts.ROOT_NUMBER)) {
            return unset(ROOT, accounts);
        }
        int number = Accounts.number(name);
        if (number == Accounts.UNKNOWN) {
            boolean isMissing = accounts.id(name) == Accounts.UNKNOWN && !name.equals(ROOT);
            return name + (isMissing ? " does not exist here" : " is not set here");
        }
        String other = isByNumber() ? "" : accounts.name(number);
        return Integer.toUnsignedString(number) + (other.isEmpty() ? " is not set here" : " is " + other + " here");
    }

    /// Call this each time the whole folder has been compared with the catalog. Ownership problems that the
    /// comparison did not find again are no longer reported.
    public void wereCompared() {
        wereCompared = true;
        unsetBefore = unset;
        unset = new ConcurrentSkipListSet<>();
    }

    /// Describes the users, groups, access control lists and extended attributes that should be set in this
    /// folder but are not. Returns an empty string if there are none.
    public String unset() {
        Set<String> all = new TreeSet<>(unsetBefore);
        all.addAll(unset);
        xattrs.lost().ifPresent(all::add);
        return String.join(", ", all);
    }
}
