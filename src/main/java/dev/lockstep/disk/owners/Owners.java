package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.Rights;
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
import org.jspecify.annotations.Nullable;

/// Translates the owners and permissions of entries. The nodes agree on names, the disk stores ids, and a node may
/// lack a name or the permission to set it. So the index has both the agreed attributes and those that this node
/// could set. As long as the latter are unchanged on disk, nobody has changed the owner. Any thread.
///
/// An empty name leaves the choice to each node: a file that root created, or that somebody without a name owned
/// under an older build. It gets another one only when somebody changes the owner on disk.
///
/// A cluster may agree to replicate owners by number, root included, and with them the setgid and sticky bits of
/// directories. That changes no entry: an owner, a group or a bit stays as agreed until it changes on a disk.
public final class Owners {
    /// Maximum number of names in the status.
    private static final int UNSET_MAX = 10;

    private static final int GROUP_READS = 040;
    private static final int OTHERS_READ = 04;

    /// The replicated owner of a file that was given to root. Another node makes it root's only if its directory
    /// is root's there.
    static final String ROOT = "root";

    private final BooleanSupplier isByNumber;
    private final Accounts users;
    private final Accounts groups;
    private volatile Set<String> unset = new ConcurrentSkipListSet<>();
    private volatile Set<String> unsetBefore = Set.of();
    private volatile boolean wereCompared;

    /// @param clock monotonic, nanoseconds
    /// @param isByNumber whether the cluster has agreed on numbers by now
    public Owners(LongSupplier clock, BooleanSupplier isByNumber) {
        this.isByNumber = isByNumber;
        this.users = Accounts.users(clock, isByNumber);
        this.groups = Accounts.groups(clock, isByNumber);
    }

    public boolean isByNumber() {
        return isByNumber.getAsBoolean();
    }

    /// The replicated attributes of an entry on disk. If the attributes on disk are unchanged since this node set
    /// them, returns the agreed ones.
    ///
    /// @param agreed the attributes that folder and catalog last had in common; null for a new entry
    /// @param left   the stamp after this node last set or recorded the attributes
    public Attributes attributesOf(Stamp now, @Nullable Attributes agreed, @Nullable Stamp left) {
        int bits = isByNumber() ? now.directoryBits() : 0;
        if (agreed == null || left == null) {
            Attributes owned = now.attributes().ownedBy(users.agreedName(now.owner()), groups.agreedName(now.group()));
            return allowing(owned, lists(now), AccessLists.NONE, AccessLists.NONE)
                    .withDirectoryBits(bits);
        }
        // Another directory of the same name has its own bits, and a file has none.
        int changed =
                !now.isSameInode(left) ? Attributes.DIRECTORY_BITS : isByNumber() ? bits ^ left.directoryBits() : 0;
        return edited(now, agreed, left).withDirectoryBits((agreed.directoryBits() & ~changed) | (bits & changed));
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

    /// Whether an id on disk still means the agreed name. By number, a new file of root is root's also where it
    /// replaces one whose owner each node chose.
    private boolean isLeft(int id, int left, String agreed, boolean isSameFile) {
        return id == left && (isSameFile || id != 0 || !agreed.isEmpty() || !isByNumber());
    }

    /// The name of an owner that a program has set.
    ///
    /// @param isSameFile false if the file was replaced: a new file of root leaves the choice to the other nodes
    private String given(Accounts accounts, int id, String agreed, boolean isSameFile) {
        if (isByNumber()) {
            return accounts.agreedName(id);
        }
        if (isSet(agreed, id)) {
            return agreed;
        }
        return id == 0 && isSameFile ? ROOT : accounts.agreedName(id);
    }

    /// Whether an agreed root or number is on disk. The number may have a name here.
    private static boolean isSet(String agreed, int id) {
        return id == 0 ? agreed.equals(ROOT) : id != Accounts.UNKNOWN && Accounts.number(agreed) == id;
    }

    /// The agreed attributes with the ids and the setgid and sticky bits of this node. No bit is taken away.
    ///
    /// @param left the stamp that was recorded with them
    /// @return empty if this node has not set all that was agreed: its ids would change who has rights
    public Optional<Attributes> inNumbers(Attributes agreed, Stamp left) {
        String group = AccessLists.groupIn(agreed.group());
        AccessLists lists = AccessLists.in(agreed.group());
        if (!isAsAgreed(agreed.owner(), users, left.owner())
                || !isAsAgreed(group, groups, left.group())
                || closedReader(agreed, left).isPresent()
                || lists.named().stream().anyMatch(who -> id(who).isEmpty())) {
            return Optional.empty();
        }
        AccessLists numbered = lists.translated(who -> name(id(who), AccessLists.NONE));
        String listed = numbered.behind(groups.agreedName(left.group()));
        return Optional.of(agreed.ownedBy(users.agreedName(left.owner()), listed)
                        .withDirectoryBits(agreed.directoryBits() | left.directoryBits()))
                .filter(_ -> AccessLists.in(listed).equals(numbered));
    }

    /// Whether owner, group and all users and groups in the lists are numbers.
    public static boolean hasNumbersOnly(Attributes agreed) {
        return Accounts.isNumber(agreed.owner())
                && Accounts.isNumber(AccessLists.groupIn(agreed.group()))
                && AccessLists.in(agreed.group()).named().stream().allMatch(who -> Accounts.isNumber(who.substring(2)));
    }

    /// These attributes as an old build without access control lists would have set them.
    public static Attributes withoutLists(Attributes attributes) {
        return attributes.ownedBy(attributes.owner(), AccessLists.groupIn(attributes.group()));
    }

    private static AccessLists lists(Stamp stamp) {
        return stamp.lists() == null ? AccessLists.NONE : AccessLists.parse(stamp.lists());
    }

    /// The permissions to replicate. Lists that cannot be replicated are omitted.
    ///
    /// @param seen with the mode on disk, and the group's name without lists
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

    /// @param who a user or group by id, such as `u:5`
    /// @return such as `u:games`; empty if it cannot be replicated
    private String name(String who, AccessLists agreed) {
        // A name from before the numbers stays. Else it would count as missing here, and could not be removed.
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

    /// Whether the record of a file may lack its access control lists. Older builds did not record them, so their
    /// files are read once until all have been compared.
    ///
    /// @param recorded an unchanged stamp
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

    // --- placing ---

    /// The stamp from which an existing entry takes an owner that cannot be set. The entry keeps its owner, but
    /// one given to root becomes root's if its directory is.
    ///
    /// @return for [#give]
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

    /// The attributes to set on an existing entry: it keeps the setgid and sticky bits that only this node has.
    ///
    /// @param before its replicated attributes so far
    public static Attributes keepingOwnBits(Attributes wanted, Attributes before, Stamp now) {
        return wanted.withDirectoryBits(wanted.directoryBits() | (now.directoryBits() & ~before.directoryBits()));
    }

    /// Sets the owner and permissions of an entry. If a user or group does not exist on this node, or cannot be
    /// set, uses that of `like`.
    ///
    /// @param now    the entry on disk, with its access control lists
    /// @param like   the replaced entry, or the parent directory
    /// @return `now` with the new owner and permissions
    public Stamp give(Attributes wanted, Stamp now, Stamp like, Rights rights) throws FolderException {
        Stamp owned = giveAway(wanted, now, like, rights);
        if (now.kind() == Kind.SYMLINK) {
            return owned;
        }
        Stamp allowed = allow(wanted.withDirectoryBits(0), owned, rights);
        return now.kind() == Kind.DIRECTORY && isByNumber()
                ? allowed.withDirectoryBits(rights.setDirectoryBits(wanted.directoryBits()))
                : allowed;
    }

    private Stamp allow(Attributes wanted, Stamp owned, Rights rights) throws FolderException {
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

    /// Whether a file has its time, and all that [#give] would set.
    public boolean isGiven(Attributes wanted, Stamp now, Stamp like) {
        return now.mode() == wanted.mode()
                && now.mtimeNanos() == wanted.mtimeNanos()
                && "".equals(now.lists())
                && AccessLists.in(wanted.group()).isEmpty()
                && owned(wanted, now, like).equals(now);
    }

    /// Whether a file has these numbers and permissions already, as after a conversion. [#give] would only clear its
    /// setuid and setgid bits.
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

    private Stamp giveAway(Attributes wantedAttributes, Stamp now, Stamp like, Rights rights) throws FolderException {
        Stamp wanted = owned(wantedAttributes, now, like);
        if (wanted.equals(now) || rights.chown(wanted.owner(), wanted.group())) {
            return wanted;
        }
        // Setting only one of the two may be permitted.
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

    /// Records whether owner, group and access control lists on disk are the agreed ones.
    ///
    /// @param file its name
    public void compare(Attributes agreed, Stamp left, Name file) {
        if (unset.size() >= UNSET_MAX) {
            return;
        }
        compare("user ", agreed.owner(), users, left.owner());
        compare("group ", AccessLists.groupIn(agreed.group()), groups, left.group());
        closedReader(agreed, left).ifPresent(who -> addOnce(who + " can read root's closed ", file + " here"));
        if (isByNumber() && agreed.directoryBits() != left.directoryBits()) {
            boolean isMissing = (agreed.directoryBits() & ~left.directoryBits()) != 0;
            addOnce("a setgid or sticky bit is " + (isMissing ? "not set" : "set only") + " here on ", file.toString());
        }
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
            unset.add("the access control list of " + file + " stays here: too long, or set under an older release");
        }
    }

    /// An entry that root has closed on another node gets the owner and group of its directory here, who can read
    /// it.
    private Optional<String> closedReader(Attributes agreed, Stamp left) {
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

    /// Names one entry for each kind of difference.
    private void addOnce(String start, String end) {
        if (unset.stream().noneMatch(line -> line.startsWith(start))) {
            unset.add(start + end);
        }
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

    /// Call this after each comparison of the whole folder. Drops the names that the comparison did not find
    /// again.
    public void wereCompared() {
        wereCompared = true;
        unsetBefore = unset;
        unset = new ConcurrentSkipListSet<>();
    }

    /// Users, groups and access control lists that should be set in this folder but are not; empty if there are
    /// none.
    public String unset() {
        Set<String> all = new TreeSet<>(unsetBefore);
        all.addAll(unset);
        return String.join(", ", all);
    }
}
