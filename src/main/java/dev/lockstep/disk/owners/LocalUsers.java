package dev.lockstep.disk.owners;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.disk.folder.EntryPermissions;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.metadata.AccessList;
import dev.lockstep.disk.folder.metadata.AccessLists;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.NativeCalls;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.file.FileSystems;
import java.nio.file.attribute.UserPrincipal;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Looks up the users of this machine, and checks their access to files according to permission bits and access
/// control lists. Thread-safe. A lookup blocks for as long as the directory service takes.
public final class LocalUsers {
    public static final int READ = 4;
    public static final int WRITE = 2;
    /// The permission to enter a directory (the execute bit).
    public static final int SEARCH = 1;
    /// The permissions that `ls -l` needs on a directory. The kernel checks the two bits separately, so they may
    /// be granted through different groups.
    public static final int LIST = READ | SEARCH;

    private static final MethodHandle GROUPS_OF = NativeCalls.function(
            "getgrouplist",
            FunctionDescriptor.of(
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_INT,
                    ValueLayout.JAVA_LONG,
                    ValueLayout.JAVA_LONG));
    /// The maximum number of groups of a user: the kernel's NGROUPS_MAX, plus the primary group.
    private static final int GROUPS_MAX = 65_537;
    private static final int GROUPS_USUAL = 64;
    private static final long AGE_NANOS = 10_000_000_000L;
    private static final int KEPT_MAX = 1000;

    private static final int UMASK = 022;
    /// An id that never occurs as the owner or group of a file, or in an access control list.
    private static final int STRANGER = -2;

    private final LongSupplier clock;
    private final Accounts users;
    private final Accounts groups;
    private final Owners owners;
    private final Map<Integer, Memberships> memberships = new ConcurrentHashMap<>();

    private record Memberships(Set<Integer> groups, long sinceNanos) {}

    /// @param clock a monotonic clock in nanoseconds
    public LocalUsers(LongSupplier clock) {
        this(clock, OwnerRules.BY_NAME);
    }

    public LocalUsers(LongSupplier clock, OwnerRules rules) {
        this.clock = clock;
        this.owners = new Owners(clock, rules);
        this.users = owners.principals().users();
        this.groups = owners.principals().groups();
    }

    /// Returns the name of a local user id, for display.
    public String name(int user) {
        String name = users.name(user);
        return name.isEmpty() ? "user " + user : name;
    }

    public static String shown(String owner) {
        int number = Accounts.number(owner);
        if (number == 0) {
            return Attributes.ROOT;
        }
        return number == Accounts.UNKNOWN ? owner : "user " + Integer.toUnsignedString(number);
    }

    /// Returns the numeric id of a user. Java exposes only the user's name, or the number if the user has no
    /// name.
    ///
    /// @return empty if the user is unknown
    public OptionalInt id(UserPrincipal user) throws IOException {
        int id = users.id(user.getName());
        if (id != Accounts.UNKNOWN) {
            return OptionalInt.of(id);
        }
        UserPrincipal root =
                FileSystems.getDefault().getUserPrincipalLookupService().lookupPrincipalByName("0");
        if (user.equals(root)) {
            return OptionalInt.of(0);
        }
        try {
            int number = Integer.parseInt(user.getName());
            return number == 0 ? OptionalInt.empty() : OptionalInt.of(number);
        } catch (NumberFormatException unknown) {
            return OptionalInt.empty();
        }
    }

    public boolean isMember(int user, String group) {
        int id = groups.id(group);
        return id != Accounts.UNKNOWN && groupsOf(user).contains(id);
    }

    /// Returns the attributes that the kernel would give a new file or directory if the user created it with
    /// umask 022.
    ///
    /// @param directory the stat data of the parent directory, including its access control lists
    public Attributes ofNew(int user, Kind kind, Stamp directory) {
        int asked = kind == Kind.DIRECTORY ? 0777 : 0666;
        AccessList defaults = Owners.lists(directory).defaults();
        AccessList access = defaults.isEmpty() ? AccessList.of(asked & ~UMASK) : defaults.inherited(asked);
        AccessLists lists = new AccessLists(access, kind == Kind.DIRECTORY ? defaults : AccessList.NONE);
        int setgid = directory.mode() & Attributes.SETGID;
        int group = setgid == 0 ? users.groupOf(user) : directory.group();
        Stamp made = new Stamp(kind, 0, 0, 0, 0, 0, 0, access.mode() | setgid, 1, user, group);
        // Without a name, the entry gets the group of its directory on each node, and not this node's substitute.
        Attributes agreed =
                owners.attributesOf(made.ownedBy(user, groups.isSubstitute(group) ? Accounts.UNKNOWN : group)
                        .having(lists.besideMode().toString()));
        // API requests that present a credential run as root. Leave the owner empty, so that a file created by
        // such a request gets the owner of its directory.
        return user == 0 ? agreed.ownedBy("", agreed.group()) : agreed;
    }

    public boolean isOwner(int user, Attributes agreed) {
        return user != 0 && users.id(agreed.owner()) == user;
    }

    /// Checks whether a user has the given permissions on a file on disk.
    ///
    /// @param rights the permissions to check, all of which are required
    /// @param entry the stat data of the file, including its access control lists
    public boolean may(int user, int rights, Stamp entry) {
        return may(user, groupsOf(user), rights, entry, rules(entry));
    }

    private static AccessList rules(Stamp entry) {
        AccessList list = Owners.lists(entry).access();
        return list.isEmpty() ? AccessList.of(entry.mode()) : list;
    }

    /// Returns everything about a group that decides the access of its members to an entry.
    private static List<Object> role(int group, Stamp entry, AccessList rules) {
        return List.of(group == entry.group(), rules.rules().getOrDefault(Principals.group(String.valueOf(group)), -1));
    }

    private static boolean may(int user, Set<Integer> groups, int rights, Stamp entry, AccessList rules) {
        return checks(rights).allMatch(one -> rules.allows(one, user, groups, entry.owner(), entry.group()));
    }

    private static IntStream checks(int rights) {
        return rights == LIST ? IntStream.of(READ, SEARCH) : IntStream.of(rights);
    }

    /// Checks whether some user other than root may access the first entry but not the second. `has` is the
    /// permission to check on the first entry, and `lacks` is the permission to check on the second.
    ///
    /// The check covers the owners of both entries and the users in their ACLs. It also covers any other user who
    /// belongs to at most two of the groups that the entries mention.
    ///
    /// @param open the stat data of the first entry, including its access control lists
    /// @param closed the stat data of the second entry, including its access control lists
    public boolean isAnybodyOnlyIn(Stamp open, int has, Stamp closed, int lacks) {
        AccessList onOpen = rules(open);
        AccessList onClosed = rules(closed);
        Set<Integer> named = new HashSet<>(List.of(open.owner(), closed.owner()));
        Set<Integer> teams = new HashSet<>(List.of(open.group(), closed.group(), STRANGER));
        for (Stamp entry : List.of(open, closed)) {
            for (String who : Owners.lists(entry).access().named()) {
                (who.startsWith("u") ? named : teams).add(Integer.parseInt(who.substring(2)));
            }
        }
        named.remove(0);
        // Groups with the same permissions on both entries are interchangeable, and a list may have thousands.
        Set<List<Object>> kinds = new HashSet<>();
        teams.removeIf(team -> !kinds.add(List.of(role(team, open, onOpen), role(team, closed, onClosed))));
        BiPredicate<Integer, Set<Integer>> isOnlyIn =
                (user, groups) -> may(user, groups, has, open, onOpen) && !may(user, groups, lacks, closed, onClosed);
        return named.stream().anyMatch(user -> isOnlyIn.test(user, groupsOf(user)))
                || teams.stream()
                        .flatMap(one -> teams.stream().map(other -> Set.copyOf(List.of(one, other))))
                        .anyMatch(both -> isOnlyIn.test(STRANGER, both));
    }

    /// Copies the permission bits and access control lists (ACLs) of `like` to another entry. On a file system
    /// without ACLs, this method sets a mode that grants nobody more access than the ACLs would.
    ///
    /// @param like the stat data to copy from, including its access control lists
    /// @return false if `like` has an access list that could not be set
    public static boolean allowLike(Stamp like, EntryPermissions rights) throws FolderException {
        int mode = like.mode() & Attributes.MODE_MASK;
        AccessLists lists = Owners.lists(like);
        if (rights.setLists(mode, lists.toString())) {
            return true;
        }
        rights.setMode(lists.access().isEmpty() ? mode : lists.access().modeAlone());
        return lists.access().isEmpty();
    }

    /// Checks whether a user has the given permissions according to replicated attributes.
    ///
    /// @param rights the permissions to check, all of which are required
    /// @param agreed the replicated attributes of an entry, which does not have to exist on this disk
    public boolean may(int user, int rights, Attributes agreed) {
        AccessList named = AccessLists.in(agreed.group()).access();
        AccessList list = named.isEmpty()
                ? AccessList.of(agreed.mode())
                : named.under(agreed.mode()).translated(owners.principals()::id);
        int group = groups.id(AccessLists.groupIn(agreed.group()));
        AccessList here = group == Accounts.UNKNOWN ? list.forEmptyGroup() : list;
        return checks(rights).allMatch(one -> here.allows(one, user, groupsOf(user), users.id(agreed.owner()), group));
    }

    private Set<Integer> groupsOf(int user) {
        long nowNanos = clock.getAsLong();
        Memberships known = memberships.get(user);
        if (known == null || nowNanos - known.sinceNanos() > AGE_NANOS) {
            known = new Memberships(ask(users.name(user), users.groupOf(user)), nowNanos);
            if (memberships.size() >= KEPT_MAX) {
                memberships.clear();
            }
            memberships.put(user, known);
        }
        return known.groups();
    }

    private static Set<Integer> ask(String name, int own) {
        if (name.isEmpty()) {
            return Set.of();
        }
        Set<Integer> few = ask(name, own, GROUPS_USUAL);
        return few.isEmpty() ? ask(name, own, GROUPS_MAX) : few;
    }

    /// @return the user's groups, or an empty set if there are more than `capacity`
    private static Set<Integer> ask(String name, int own, int capacity) {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment ids = arena.allocate(ValueLayout.JAVA_INT, capacity);
            MemorySegment count = arena.allocateFrom(ValueLayout.JAVA_INT, capacity);
            int found = (int)
                    GROUPS_OF.invokeExact(arena.allocateFrom(name).address(), own, ids.address(), count.address());
            return found < 0
                    ? Set.of()
                    : Arrays.stream(ids.toArray(ValueLayout.JAVA_INT))
                            .limit(found)
                            .boxed()
                            .collect(Collectors.toSet());
        } catch (RuntimeException | Error thrown) {
            throw thrown;
        } catch (Throwable impossible) {
            throw new IllegalStateException("a native call threw an unexpected checked exception", impossible);
        }
    }
}
