package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.disk.folder.OrdinaryUser;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.owners.MachineAccounts;
import dev.lockstep.disk.owners.TestAccounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/// Replicates random trees between two real folders, on servers that know different accounts under different ids.
/// No account other than root and the node's own may get a right on a copy that the original denies to its name
/// and its groups. The rights are computed here, by the algorithm of acl(5), and not by the code under test.
final class OwnerPropertyTest {
    private static final List<String> USERS = List.of("ann", "bob", "cy", "web");
    private static final List<String> GROUPS = List.of("staff", "audit", "banned", "web");
    /// The ids that the accounts get, in another order on each server. Those left over have no name.
    private static final List<Integer> IDS = List.of(2001, 2002, 2003, 2004, 2005);

    private static final int ENTRIES = 24;
    private static final int NOBODY = -7;

    @TempDir
    private Path home;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, Long.getLong("lockstep.ownerSeeds", 12));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void copyGivesNoAccountMoreThanItsOriginal(long seed) throws Exception {
        try (Run run = new Run(seed)) {
            run.replicateTwice();
            run.createMissingAccounts();
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void copyOfAnUnprivilegedNodeGivesNoAccountMoreThanItsOriginal(long seed) throws Exception {
        try (Run run = new Run(-seed)) {
            run.isUnprivileged = true;
            OrdinaryUser.own(home.resolve("copy"));
            Files.setAttribute(home, "unix:mode", 0755);
            run.replicateTwice();
        }
    }

    /// One server's accounts.
    private record Server(TestAccounts users, TestAccounts groups) {
        static Server random(Random random) {
            return new Server(some(USERS, random), some(GROUPS, random));
        }

        private static TestAccounts some(List<String> names, Random random) {
            List<Integer> ids = new ArrayList<>(IDS);
            Collections.shuffle(ids, random);
            TestAccounts accounts = new TestAccounts();
            IntStream.range(0, names.size())
                    .filter(_ -> random.nextInt(3) != 0)
                    .forEach(i -> accounts.add(names.get(i), ids.get(i)));
            return accounts;
        }

        MachineAccounts machine() {
            return new MachineAccounts(users, groups);
        }

        /// Returns one bit for each combination of `r`, `w` and `x` that an entry on this server grants.
        int rights(Stamp entry, String user, List<String> memberships) {
            Set<Integer> groupIds = new HashSet<>();
            Map<String, Integer> known = groups.ids();
            memberships.forEach(group -> groupIds.add(known.getOrDefault(group, NOBODY)));
            List<Integer> matching = matching(entry, users.ids().getOrDefault(user, NOBODY), groupIds);
            return IntStream.rangeClosed(1, 7)
                    .filter(wanted -> matching.stream().anyMatch(granted -> (granted & wanted) == wanted))
                    .map(wanted -> 1 << wanted)
                    .sum();
        }
    }

    /// Returns the permissions of the classes or list entries that apply to a user.
    private static List<Integer> matching(Stamp entry, int user, Set<Integer> groups) {
        int mask = entry.mode() >> 3 & 7;
        Map<String, Integer> list = new HashMap<>(Map.of("g:", mask));
        // Linux ignores the list if the mask is empty.
        for (String rule : Objects.requireNonNull(entry.lists()).split(",", -1)) {
            if (mask != 0 && (rule.startsWith("u") || rule.startsWith("g"))) {
                String text = rule.substring(rule.lastIndexOf(':'));
                int bits = (text.contains("r") ? 4 : 0) | (text.contains("w") ? 2 : 0) | (text.contains("x") ? 1 : 0);
                list.put(rule.substring(0, rule.lastIndexOf(':')), bits & mask);
            }
        }
        if (user == entry.owner()) {
            return List.of(entry.mode() >> 6 & 7);
        }
        if (list.containsKey("u:" + user)) {
            return List.of(list.get("u:" + user));
        }
        List<Integer> asMember = new ArrayList<>();
        for (int group : groups) {
            asMember.add(list.get("g:" + group));
            asMember.add(group == entry.group() ? list.get("g:") : null);
        }
        asMember.removeIf(Objects::isNull);
        return asMember.isEmpty() ? List.of(entry.mode() & 7) : asMember;
    }

    private final class Run implements AutoCloseable {
        private final Random random;
        private final Server there;
        private final Server here;
        private final OwnedFolder original;
        private final OwnedFolder copy;
        private final List<String> paths = new ArrayList<>();
        private final Set<String> directories = new HashSet<>();
        private boolean isUnprivileged;

        Run(long seed) throws IOException {
            random = new Random(seed * 7919);
            there = Server.random(random);
            here = Server.random(random);
            original = new OwnedFolder(home.resolve("original"), there.machine());
            copy = new OwnedFolder(home.resolve("copy"), here.machine());
        }

        /// Replicates a new tree, and then new owners, permissions and contents for it.
        void replicateTwice() throws Exception {
            makeTree();
            original.solo.start();
            onCopy(() -> {
                copy.solo.start();
                for (String path : paths) {
                    Attributes agreed = original.solo.entry(path).attributes();
                    copy.peerMakes(
                            path + (directories.contains(path) ? "/" : ""),
                            agreed.mode(),
                            agreed.owner(),
                            agreed.group());
                }
            });
            check(false);

            for (String path : paths) {
                setRandomRights(path);
            }
            original.solo.awaitSettled();
            onCopy(() -> {
                for (String path : paths) {
                    Attributes agreed = original.solo.entry(path).attributes();
                    copy.peerSets(path, agreed.mode(), agreed.owner(), agreed.group());
                    if (!directories.contains(path) && random.nextBoolean()) {
                        copy.peerEdits(path, "edited");
                    }
                }
                copy.assertNothingIsProposed();
            });
            check(false);
            assertThat(paths)
                    .map(copy::agreed)
                    .isEqualTo(paths.stream().map(original::agreed).toList());
        }

        /// Once the server knows all names, and the original's ids all have names, the rights are equal.
        void createMissingAccounts() throws IOException {
            USERS.forEach(name ->
                    here.users().add(name, here.users().ids().getOrDefault(name, 3000 + USERS.indexOf(name))));
            GROUPS.forEach(name ->
                    here.groups().add(name, here.groups().ids().getOrDefault(name, 3000 + GROUPS.indexOf(name))));
            copy.assertNothingIsProposed();
            check(true);
        }

        private void makeTree() throws IOException {
            List<String> parents = new ArrayList<>(List.of(""));
            for (int i = 0; i < ENTRIES; i++) {
                String path = parents.get(random.nextInt(parents.size())) + "e" + i;
                if (random.nextInt(3) == 0) {
                    Files.createDirectory(original.at(path));
                    directories.add(path);
                    parents.add(path + "/");
                } else {
                    Files.writeString(original.at(path), "content");
                }
                paths.add(path);
                setRandomRights(path);
            }
        }

        private void setRandomRights(String path) throws IOException {
            boolean isDirectory = directories.contains(path);
            // A node without privileges has to be able to use its own copies.
            int owners = !isUnprivileged ? random.nextInt(8) : isDirectory ? 7 : 4 | random.nextInt(4);
            int mode = owners << 6 | random.nextInt(64) | (isDirectory ? random.nextInt(4) << 9 : 0);
            List<String> rules = new ArrayList<>();
            if (random.nextBoolean()) {
                rules.addAll(randomList("", owners));
            }
            if (isDirectory && random.nextInt(3) == 0) {
                rules.addAll(randomList("d:", 7));
            }
            original.set(path, mode, randomId(), randomId(), String.join(",", rules));
        }

        private List<String> randomList(String prefix, int owners) {
            List<String> rules = new ArrayList<>(List.of(prefix + "u::" + text(owners)));
            for (String who : List.of(
                    "g:", "m:", "o:", "u:" + randomId(), "u:" + randomId(), "g:" + randomId(), "g:" + randomId())) {
                rules.add(prefix + who + ":" + text(random.nextInt(8)));
            }
            return rules;
        }

        private static String text(int bits) {
            return ((bits & 4) == 0 ? "" : "r") + ((bits & 2) == 0 ? "" : "w") + ((bits & 1) == 0 ? "-" : "x");
        }

        private int randomId() {
            return random.nextInt(4) == 0 ? 0 : IDS.get(random.nextInt(IDS.size()));
        }

        private void check(boolean areAllKnown) throws IOException {
            List<String> groups = here.groups().ids().keySet().stream().sorted().toList();
            Set<String> users = new HashSet<>(here.users().ids().keySet());
            users.remove("root");
            users.add("somebody else");
            for (String path : paths) {
                Stamp first = original.stamp(path);
                Stamp second = copy.stamp(path);
                String both = "%s is %s on %s, and %s on %s"
                        .formatted(path, original.onDisk(path), names(there), copy.onDisk(path), names(here));
                assertThat(second.owner() == 0).as(both).isEqualTo(first.owner() == 0 && !isUnprivileged);
                assertThat(second.mode() & Attributes.STICKY).as(both).isEqualTo(first.mode() & Attributes.STICKY);
                boolean isEqual = areAllKnown && !original.agreed(path).contains("+");
                for (String user : users) {
                    for (int subset = 0; subset < 1 << groups.size(); subset++) {
                        List<String> memberships = subset(groups, subset);
                        int allowed = there.rights(first, user, memberships);
                        int got = here.rights(second, user, memberships);
                        assertThat(isEqual ? got ^ allowed : got & ~allowed)
                                .as("%s in %s: %s", user, memberships, both)
                                .isZero();
                    }
                }
            }
        }

        private static List<String> subset(List<String> all, int bits) {
            return IntStream.range(0, all.size())
                    .filter(i -> (bits >> i & 1) != 0)
                    .mapToObj(all::get)
                    .toList();
        }

        private static String names(Server server) {
            return server.users().ids() + " " + server.groups().ids();
        }

        private void onCopy(Work work) throws Exception {
            if (isUnprivileged) {
                OrdinaryUser.run(() -> {
                    work.run();
                    return null;
                });
            } else {
                work.run();
            }
        }

        @Override
        public void close() throws IOException {
            try {
                original.solo.close();
                copy.solo.close();
            } catch (Exception failed) {
                throw new IOException(failed);
            }
        }
    }

    private interface Work {
        void run() throws IOException;
    }
}
