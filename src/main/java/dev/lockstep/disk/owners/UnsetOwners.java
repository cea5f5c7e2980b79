package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Name;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;

/// Collects the owners, permissions and extended attributes that differ from their replicated values, for
/// `lockstep status`. Also tells when some of them can be corrected. Thread-safe.
public final class UnsetOwners {
    /// The maximum number of ownership problems that `lockstep status` shows.
    private static final int SHOWN_MAX = 10;
    /// The maximum number of unknown accounts that are looked up regularly. A periodic scan notices the others.
    private static final int AWAITED_MAX = 32;

    private static final int GROUP_READS = 040;
    private static final int OTHERS_READ = 04;

    private final Principals principals;
    private final Accounts users;
    private final Accounts groups;
    private final OwnerRules rules;
    private final Xattrs xattrs;
    private final Set<String> awaited = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean isCorrectable = new AtomicBoolean();
    private volatile Set<String> lines = new ConcurrentSkipListSet<>();
    private volatile Set<String> linesBefore = Set.of();
    private volatile Set<String> unreviewed = Set.of();
    /// The substitutes for users and for groups, which change if an account is created with such an id.
    private volatile List<Integer> substitutes = List.of();

    private volatile boolean hasComparedAll;

    UnsetOwners(Principals principals, OwnerRules rules, Xattrs xattrs) {
        this.principals = principals;
        this.users = principals.users();
        this.groups = principals.groups();
        this.rules = rules;
        this.xattrs = xattrs;
    }

    /// Compares the owner, group, access control lists and extended attributes on disk with the replicated
    /// values, and records any differences.
    ///
    /// @param file the name of the file, for the message
    public void compare(Attributes agreed, Stamp left, Name file) {
        if (review(agreed, left, file)) {
            isCorrectable.set(true);
        }
    }

    /// Call this when another node has changed the owner or permissions of an entry, with the entry's former state.
    /// If that state was reported, a review finds out whether other entries still have the same problem.
    public void superseded(Attributes agreed, Stamp left) {
        if (!hasOwnersOf(agreed, left)) {
            isCorrectable.set(true);
        }
    }

    /// Like [#compare], for the caller that makes the corrections. The privileges of a running node do not change,
    /// so what it has failed to set counts as correctable only during the first scan.
    ///
    /// @return whether a difference may be correctable
    public boolean review(Attributes agreed, Stamp left, Name file) {
        Xattrs.problem(agreed.extended(), left, file).ifPresent(this::add);
        String group = AccessLists.groupIn(agreed.group());
        boolean mayCorrect = (agreed.directoryBits() & ~left.directoryBits()) != 0 && !hasComparedAll;
        if (!isAsAgreed(agreed.owner(), users, left.owner())) {
            mayCorrect |= addUnset(Principals.user(agreed.owner()), left.owner());
        }
        if (!isAsAgreed(group, groups, left.group())) {
            mayCorrect |= addUnset(Principals.group(group), left.group());
        }
        privateFileReader(agreed, left)
                .map(who -> who + " can read root's private file ")
                .filter(start -> lines.stream().noneMatch(line -> line.startsWith(start)))
                .ifPresent(start -> add(start + file + " here"));
        if (group.length() < agreed.group().length()
                || (left.lists() != null && !left.lists().isEmpty())) {
            mayCorrect |= compareLists(
                    AccessLists.in(agreed.group()), Owners.lists(left).besideMode(), file);
        }
        return mayCorrect;
    }

    /// @return whether a difference may be correctable
    private boolean compareLists(AccessLists agreed, AccessLists left, Name file) {
        if (agreed.isEmpty() && !left.isEmpty()) {
            boolean hasLongLists = rules.hasLongLists().getAsBoolean();
            add("the access control list of " + file + " is not replicated: "
                    + (hasLongLists ? "it is too long, or a name in it has a comma" : "upgrade all members first"));
            return hasLongLists;
        }
        Set<String> set = Set.copyOf(left.named());
        boolean lacksKnown = false;
        for (String who : agreed.named()) {
            String here = principals.id(who);
            if (here.isEmpty()) {
                addUnknown(who);
            } else {
                lacksKnown |= !set.contains(here);
            }
        }
        if (left.isEmpty() && !agreed.translated(principals::id).besideMode().isEmpty()) {
            add("access control lists are not set here");
        }
        return lacksKnown;
    }

    /// @param holder the id that has the rights of `who` on disk
    /// @return whether the difference may be correctable
    private boolean addUnset(String who, int holder) {
        if (principals.id(who).isEmpty()) {
            addUnknown(who);
            return Accounts.isReserved(holder)
                    && holder != principals.accounts(who).substitute();
        }
        add(describe(who, false));
        return Accounts.isReserved(holder) || !hasComparedAll;
    }

    private void addUnknown(String who) {
        if (awaited.size() < AWAITED_MAX) {
            awaited.add(who);
        }
        add(describe(who, true));
    }

    private String describe(String who, boolean isUnknown) {
        String kind = Principals.isUser(who) ? "user " : "group ";
        String name = Principals.account(who);
        int number = Accounts.number(name);
        String shown =
                number == Accounts.UNKNOWN ? name : number == 0 ? Attributes.ROOT : Integer.toUnsignedString(number);
        String other = isUnknown && number != Accounts.UNKNOWN
                ? principals.accounts(who).name(number)
                : "";
        if (!other.isEmpty()) {
            return kind + shown + " is " + other + " here";
        }
        return kind + shown + (isUnknown && number == Accounts.UNKNOWN ? " does not exist here" : " is not set here");
    }

    private void add(String line) {
        if (lines.size() < SHOWN_MAX) {
            lines.add(line);
        }
    }

    /// Whether an entry has its replicated owner and group, so that its local ids are valid for all servers.
    boolean hasOwnersOf(Attributes agreed, Stamp left) {
        return isAsAgreed(agreed.owner(), users, left.owner())
                && isAsAgreed(AccessLists.groupIn(agreed.group()), groups, left.group())
                && !users.isSubstitute(left.owner())
                && !groups.isSubstitute(left.group())
                && privateFileReader(agreed, left).isEmpty();
    }

    private static boolean isAsAgreed(String name, Accounts accounts, int left) {
        return name.isEmpty() || accounts.denotes(name, left);
    }

    /// Returns the local user or group that can read a private file without a replicated owner. Root has created
    /// such a file under an older release, on a server that has not repaired it.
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

    /// Returns whether something may have become correctable since the last call. Looks up the unknown accounts
    /// again, so call this about once per second.
    public boolean takeCorrectable() {
        boolean hasAppeared = awaited.removeIf(who -> !principals.id(who).isEmpty());
        boolean isTaken = false;
        if (!awaited.isEmpty()) {
            List<Integer> now = List.of(users.substitute(), groups.substitute());
            isTaken = !now.equals(substitutes);
            substitutes = now;
        }
        return isCorrectable.getAndSet(false) || hasAppeared || isTaken;
    }

    /// Call this each time the whole folder has been compared with the catalog. Ownership problems that the
    /// comparison did not find again are no longer reported.
    public void wereCompared() {
        hasComparedAll = true;
        linesBefore = lines;
        lines = new ConcurrentSkipListSet<>();
    }

    boolean hasComparedAll() {
        return hasComparedAll;
    }

    /// Call this before passing every entry to [#review]. The problems found so far are reported until [#endReview].
    public void beginReview() {
        unreviewed = all();
        linesBefore = Set.of();
        lines = new ConcurrentSkipListSet<>();
        awaited.clear();
    }

    public void endReview() {
        unreviewed = Set.of();
    }

    private Set<String> all() {
        Set<String> all = new TreeSet<>(linesBefore);
        all.addAll(lines);
        all.addAll(unreviewed);
        return all;
    }

    /// Describes the users, groups, access control lists and extended attributes that should be set in this
    /// folder but are not. Returns an empty string if there are none.
    public String text() {
        Set<String> all = all();
        xattrs.lost().ifPresent(all::add);
        return String.join(", ", all);
    }
}
