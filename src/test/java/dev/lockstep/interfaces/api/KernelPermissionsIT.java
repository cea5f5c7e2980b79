package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.effort.Effort;
import dev.lockstep.it.Shell;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipInputStream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Compares the API's permission checks with the kernel's. Unprivileged users try every API operation on a
/// [RandomTree], and the same operation directly on a copy of the tree. The API and the kernel must allow the
/// same operations, reveal the same names, and produce the same owners and permissions.
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class KernelPermissionsIT {
    /// The URLs that list a whole tree. Their responses must contain every entry that the user can find on the
    /// disk.
    private static final List<String> COMPLETE = List.of("/v1/entries/%s", "/v1/archive/%s");
    /// The URLs whose responses contain file names. These responses must not reveal a name that the user cannot
    /// find on the disk.
    private static final List<String> NAMING = List.of(
            "/v1/changes/%s?since=0&agreed=true&limit=10000",
            "/v1/journal/%s?limit=10000",
            "/v1/deleted/%s",
            "/v1/list/%s?deleted=true",
            "/v1/search?q=%s+x&limit=1000",
            "/v1/placed/1?strict=true",
            "/v1/conflicts",
            "/v1/status",
            "/v1/cluster",
            "/v1/events",
            "/v1/members",
            "/v1/owners",
            "/v1/me",
            "/metrics");

    @TempDir
    private Path home;

    private LoneNode node;
    private Path copy;
    private final List<Guest> guests = new ArrayList<>();
    private final SoftAssertions softly = new SoftAssertions();
    /// The kinds of operations that were attempted, each with whether the kernel allowed it.
    private final Set<String> verdicts = new TreeSet<>();

    @BeforeEach
    void start() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can act as another user");
        node = new LoneNode(home);
        copy = Files.createDirectory(home.resolve("copy"));
        Shell.in(home, "chmod 755 . copy " + node.folder());
        for (String name : List.of("daemon", "games", "nobody")) {
            guests.add(new Guest(name, node.request("/").uri().getPort()));
        }
    }

    @AfterEach
    void stop() throws IOException {
        if (!guests.isEmpty()) {
            guests.forEach(Guest::close);
            node.close();
        }
    }

    @Test
    void apiAndKernelGrantUnprivilegedUsersTheSameAccess() throws Exception {
        for (long seed = 1; seed <= Effort.of(4, 60); seed++) {
            RandomTree tree = new RandomTree(seed);
            Map<Guest, Set<String>> known = plant(tree);
            for (Guest guest : guests) {
                compareReading(tree, guest);
                compareNames(tree, guest, Objects.requireNonNull(known.get(guest)));
            }
            compareReports(tree, known);
            compareWriting(tree, new Random(seed));
        }
        softly.assertAll();
        assertThat(verdicts)
                .containsAll(Stream.of(
                                "read FILE",
                                "read SYMLINK",
                                "list DIRECTORY",
                                "count DIRECTORY",
                                "write FILE",
                                "write SYMLINK",
                                "delete FILE",
                                "delete SYMLINK",
                                "restore FILE",
                                "restore SYMLINK",
                                "create DIRECTORY")
                        .flatMap(kind -> Stream.of(kind + " true", kind + " false"))
                        .toList());
    }

    /// Creates the tree in the node's folder and a copy outside the folder, and then deletes some files from
    /// both. Returns the names that each user could find before the deletions.
    private Map<Guest, Set<String>> plant(RandomTree tree) throws Exception {
        for (String step : tree.steps()) {
            Shell.in(node.folder(), step);
            node.sync();
        }
        Shell.in(node.folder(), "cp -a " + tree.top() + " " + copy);
        Map<Guest, Set<String>> known = new HashMap<>();
        for (Guest guest : guests) {
            known.put(guest, find(guest, tree.top(), false));
        }
        Shell.in(copy, tree.deletions());
        Shell.in(node.folder(), tree.deletions());
        node.sync();
        return known;
    }

    // --- reading ---

    private void compareReading(RandomTree tree, Guest guest) throws Exception {
        for (RandomTree.Item item : tree.items()) {
            Path there = copy.resolve(item.path());
            if (item.kind() == Kind.DIRECTORY) {
                Set<String> names = new TreeSet<>();
                Guest.Answer answer = guest.ask("GET", "/v1/list/" + item.path(), "");
                if (agree(guest, "list", item, answer, () -> names.addAll(list(there, true))) && answer.isSuccess()) {
                    softly.assertThat(
                                    JsonMapper.shared().readTree(answer.text()).findValuesAsString("name"))
                            .as("%s lists %s", guest, item)
                            .containsExactlyInAnyOrderElementsOf(names);
                    compareTotals(guest, there, JsonMapper.shared().readTree(answer.text()));
                }
            } else if (item.kind() != Kind.SPECIAL) {
                for (String resource : List.of("files", "history", "trace", "ignored")) {
                    agree(
                            guest,
                            "read",
                            item,
                            guest.ask("GET", "/v1/" + resource + "/" + item.path(), ""),
                            () -> read(there));
                }
            }
        }
    }

    /// Checks that the totals of each subdirectory in a listing cover exactly the files that the user can find.
    private void compareTotals(Guest guest, Path directory, JsonNode listing) throws Exception {
        for (JsonNode entry : listing.get("entries")) {
            Path below = directory.resolve(entry.get("name").asString());
            if (!entry.get("type").asString().equals("directory")) {
                continue;
            }
            boolean isListable = guest.succeeds(() -> list(below, true));
            verdicts.add("count DIRECTORY " + isListable);
            if (isListable) {
                LongSummaryStatistics sizes = sizes(guest, below);
                softly.assertThat(List.of(
                                entry.get("files").asLong(), entry.get("size").asLong()))
                        .as("%s gets the totals of %s", guest, below)
                        .containsExactly(sizes.getCount(), sizes.getSum());
            } else {
                softly.assertThat(Stream.of("files", "size", "modified", "node").map(entry::get))
                        .as("%s gets the totals of %s", guest, below)
                        .allMatch(JsonNode::isNull);
            }
        }
    }

    /// Returns the sizes of the files and symlinks that the user can find below a directory.
    private static LongSummaryStatistics sizes(Guest guest, Path directory) throws Exception {
        List<String> names = new ArrayList<>();
        guest.succeeds(() -> names.addAll(list(directory, true)));
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        for (String name : names) {
            Path path = directory.resolve(name);
            BasicFileAttributes found =
                    Files.readAttributes(path, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
            if (found.isDirectory()) {
                sizes.combine(sizes(guest, path));
            } else {
                sizes.accept(found.size());
            }
        }
        return sizes;
    }

    private static String read(Path file) throws IOException {
        return Files.isSymbolicLink(file) ? Files.readSymbolicLink(file).toString() : Files.readString(file);
    }

    /// Lists a directory as `ls -l` does. This requires both the read permission and the search permission.
    private static List<String> list(Path directory, boolean isReplicated) throws IOException {
        Files.readAttributes(directory.resolve("."), BasicFileAttributes.class);
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> !isReplicated
                            || Files.isSymbolicLink(entry)
                            || Files.isDirectory(entry)
                            || Files.isRegularFile(entry))
                    .map(entry -> entry.getFileName().toString())
                    .toList();
        }
    }

    private Set<String> find(Guest guest, String directory, boolean isReplicated) throws Exception {
        List<String> names = new ArrayList<>();
        guest.succeeds(() -> names.addAll(list(copy.resolve(directory), isReplicated)));
        Set<String> found = new TreeSet<>(names);
        for (String name : names) {
            if (Files.isDirectory(copy.resolve(directory).resolve(name))) {
                found.addAll(find(guest, directory + "/" + name, isReplicated));
            }
        }
        return found;
    }

    private void compareNames(RandomTree tree, Guest guest, Set<String> known) throws Exception {
        for (String address : COMPLETE) {
            softly.assertThat(names(tree, guest.ask("GET", address.formatted(tree.top()), "")))
                    .as("%s gets %s", guest, address)
                    .isEqualTo(find(guest, tree.top(), true));
        }
        for (String address : NAMING) {
            Guest.Answer answer = guest.ask("GET", address.formatted(tree.top()), "");
            softly.assertThat(answer.isSuccess())
                    .as("%s gets %s: %s", guest, address, answer.text())
                    .isTrue();
            softly.assertThat(names(tree, answer))
                    .as("%s gets %s", guest, address)
                    .isSubsetOf(known);
        }
    }

    /// Returns the names from the tree that occur anywhere in a response.
    private static Set<String> names(RandomTree tree, Guest.Answer answer) throws IOException {
        StringBuilder text = new StringBuilder(answer.text());
        try (ZipInputStream zip =
                new ZipInputStream(new ByteArrayInputStream(answer.body().unsafeArray()))) {
            while (zip.getNextEntry() != null) {
                text.append(new String(zip.readAllBytes(), StandardCharsets.UTF_8));
            }
        }
        return RandomTree.NAME
                .matcher(text)
                .results()
                .map(MatchResult::group)
                .filter(name -> name.startsWith(tree.top().replace("tree", "s") + "n"))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /// Checks that status reports do not reveal hidden file names to unprivileged users. To make file names
    /// appear in the reports, the test makes files immutable, so that the node fails to write them.
    private void compareReports(RandomTree tree, Map<Guest, Set<String>> known) throws Exception {
        List<String> files = tree.items().stream()
                .filter(item -> item.kind() == Kind.FILE)
                .map(RandomTree.Item::path)
                .toList();
        String spares =
                String.join(" ", files.stream().map(file -> file + "-spare").toList());
        for (String file : files) {
            node.ask("PUT", "/v1/files/" + file + "-spare", "one");
        }
        place();
        Shell.in(node.folder(), "chattr +i " + spares);
        try {
            node.sync();
            for (String file : files) {
                node.ask("PUT", "/v1/files/" + file + "-spare", "two");
            }
            assertThat(place()).contains(files.getFirst());
            for (Guest guest : guests) {
                for (String request : List.of(
                        "POST /v1/sync {\"up\":true}",
                        "POST /v1/sync {\"all\":true,\"timeoutMillis\":100}",
                        "POST /v1/gather {\"timeoutMillis\":100}",
                        "GET /v1/status ",
                        "GET /v1/cluster ",
                        "GET /v1/events ")) {
                    String[] words = request.split(" ", -1);
                    softly.assertThat(names(tree, guest.ask(words[0], words[1], words[2])))
                            .as("%s: %s", guest, request)
                            .isSubsetOf(known.get(guest));
                }
            }
        } finally {
            Shell.in(node.folder(), "chattr -i " + spares);
        }
    }

    // --- writing ---

    /// Picks a random change for each entry. The users take turns attempting that change, both through the API
    /// and directly on the copy of the tree. Stops at the first difference between the two trees.
    private void compareWriting(RandomTree tree, Random random) throws Exception {
        for (RandomTree.Item item : tree.items()) {
            int choice = random.nextInt(3);
            List<Guest> order = new ArrayList<>(guests);
            Collections.shuffle(order, random);
            for (Guest guest : order) {
                String before = describe(copy, item.path());
                if (!(item.kind() == Kind.DIRECTORY ? create(guest, item) : change(guest, item, choice))) {
                    return;
                }
                if (!describe(copy, item.path()).equals(before)) {
                    break;
                }
            }
        }
    }

    private boolean change(Guest guest, RandomTree.Item item, int choice) throws Exception {
        Path there = copy.resolve(item.path());
        String file = "/v1/files/" + item.path();
        if (item.kind() == Kind.SPECIAL) {
            // The API cannot change a special file, so it must not report success.
            return agree(guest, "write", item, guest.ask("PUT", file, "mine"), () -> {
                throw new AccessDeniedException(item.path());
            });
        }
        boolean isAgreed = switch (choice) {
            case 0 -> agree(guest, "write", item, guest.ask("PUT", file, "mine"), () -> write(there, "mine", false));
            case 1 -> agree(guest, "delete", item, guest.ask("DELETE", file, ""), () -> Files.delete(there));
            default ->
                agree(
                        guest,
                        "restore",
                        item,
                        guest.ask("POST", "/v1/restore/" + item.path(), ""),
                        () -> write(there, read(there).replace("new", "old"), item.kind() == Kind.SYMLINK));
        };
        return isAgreed && isSame(guest, item.path());
    }

    /// Overwrites a regular file in place. A symlink is deleted and created again instead.
    private static void write(Path there, String text, boolean isLink) throws IOException {
        if (!Files.isSymbolicLink(there)) {
            Files.writeString(there, text, StandardOpenOption.WRITE, StandardOpenOption.TRUNCATE_EXISTING);
            return;
        }
        Files.delete(there);
        if (isLink) {
            Files.createSymbolicLink(there, Path.of(text));
        } else {
            Files.writeString(there, text);
        }
    }

    /// Tries to create three files as the given user: one directly in `item`, and two in a new nested directory.
    private boolean create(Guest guest, RandomTree.Item item) throws Exception {
        String top = item.path() + "/" + guest;
        for (String path : List.of(top + "-file", top + "/a/one", top + "/a/two")) {
            Path there = copy.resolve(path);
            boolean isAgreed = agree(guest, "create", item, guest.ask("PUT", "/v1/files/" + path, "mine"), () -> {
                Files.createDirectories(there.getParent());
                Files.writeString(there, "mine");
            });
            if (!isAgreed || !isSame(guest, path)) {
                return false;
            }
        }
        // Compare the new directories only if the file in them was created. Otherwise the trees differ by design:
        // `mkdir` leaves its directories behind, but a refused upload does not.
        return !Files.exists(copy.resolve(top + "/a/one")) || (isSame(guest, top) && isSame(guest, top + "/a"));
    }

    private boolean agree(Guest guest, String wish, RandomTree.Item item, Guest.Answer answer, Guest.Attempt onDisk)
            throws Exception {
        boolean isAllowed = guest.succeeds(onDisk);
        verdicts.add(wish + " " + item.kind() + " " + isAllowed);
        if (answer.isSuccess() != isAllowed) {
            softly.fail(
                    "%s: %s %s: the kernel %s, the API answers %d %s; %s in %s",
                    guest,
                    wish,
                    item,
                    isAllowed ? "allows it" : "refuses",
                    answer.status(),
                    answer.text(),
                    describe(copy, item.path()),
                    describe(copy, RelativePath.of(item.path()).parent().toString()));
        }
        return answer.isSuccess() == isAllowed;
    }

    private boolean isSame(Guest guest, String path) throws Exception {
        place();
        softly.assertThat(describe(node.folder(), path))
                .as("%s has changed %s", guest, path)
                .isEqualTo(describe(copy, path));
        return describe(node.folder(), path).equals(describe(copy, path));
    }

    private String place() throws Exception {
        return node.post("/v1/sync", "{\"up\":true}").body();
    }

    private static String describe(Path top, String path) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(top)) {
            Stamp stamp = root.statWithLists(RelativePath.of(path));
            return stamp == null
                    ? "nothing"
                    : "%s of %d:%d, %o %s %s"
                            .formatted(
                                    stamp.kind(),
                                    stamp.owner(),
                                    stamp.group(),
                                    stamp.mode(),
                                    stamp.lists(),
                                    stamp.kind() == Kind.FILE || stamp.kind() == Kind.SYMLINK
                                            ? read(top.resolve(path))
                                            : "");
        }
    }
}
