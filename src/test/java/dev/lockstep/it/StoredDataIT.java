package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.acceptance.Scripts;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/// Starts the current build on the folders and state directories that earlier builds have written. The archives are
/// in `src/test/resources/builds`, so no earlier build is compiled or run.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class StoredDataIT {
    private static final Path ARCHIVES = Scripts.ROOT.resolve("src/test/resources/builds");
    private static final String ENDING = ".tar.gz";
    /// These archives contain a single node, and no record of what it reported.
    private static final String FIRST_BUILD = "71ba976";

    private static final String SECOND_BUILD = "6587a63";
    private static final String DATABASE = "app.db";
    /// These fields describe the cluster at the time of the request, and not the stored record.
    private static final Set<String> MOMENTARY = Set.of("heldBy", "current");
    /// Root has created these files with the mode 0640, so the upgrade gives them to root.
    private static final List<String> PRIVATE_FILES = List.of("before/large.bin", "after/large.bin");

    private static final Duration SOON = Duration.ofMinutes(1);

    /// Returns the names of the archives that `scripts/build/stored_data.py` has made.
    static List<String> clusters() throws IOException {
        try (Stream<Path> archives = Files.list(ARCHIVES)) {
            return archives.map(archive -> archive.getFileName().toString().replace(ENDING, ""))
                    .filter(name -> !List.of(FIRST_BUILD, SECOND_BUILD).contains(name))
                    .sorted()
                    .toList();
        }
    }

    @ParameterizedTest
    @MethodSource("clusters")
    void clusterOpensWithAllItsDataAndReplicatesAgain(String build) throws Exception {
        Scripts.assumeInstalled("sqlite3");
        try (LocalCluster cluster = LocalCluster.planned(3)) {
            unpack(build, cluster);
            JsonNode reported = JsonMapper.shared().readTree(cluster.home().resolve("reported.json"));
            SortedMap<String, TreeImage.Item> files = ordinaryFiles(cluster.node(1));
            // Without its catalog, node3 has to load the snapshot and apply the log entries that follow it.
            Shell.in(cluster.node(3).state(), "ls raft/*/sm/snapshot.* && rm -r catalog");
            startAtNewAddresses(cluster);

            cluster.awaitNewestFormat();
            awaitRepairOfOwners(cluster.node(1), reported);

            for (Node node : cluster.nodes()) {
                awaitPlaced(node);
                assertThat(ordinaryFiles(node)).as(node.id()).isEqualTo(files);
                requireReportedRecords(node, reported);
                requireReportedContents(node, reported);
            }
            requireDatabaseInUse(cluster, reported);

            Files.writeString(cluster.node(2).folder().resolve("before/edited.txt"), "third");
            awaitPlaced(cluster.node(2));
            for (Node node : cluster.nodes()) {
                assertThat(node.folder().resolve("before/edited.txt")).hasContent("third");
                assertThat(whatHappened(node, "before/edited.txt")).containsExactly("edited", "edited", "created");
                assertThat(node.status().get("conflicts").asInt())
                        .isEqualTo(reported.get("conflicts").size());
            }
            requireSameFolders(cluster);
        }
    }

    /// The folder is changed while the node is stopped, so the node has to compare it with the old folder index.
    @ParameterizedTest
    @ValueSource(strings = {FIRST_BUILD, SECOND_BUILD})
    void singleNodeKeepsItsHistoryAndFindsLaterChanges(String build) throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(1).embedding(1)) {
            Node node = cluster.node(1);
            unpack(build, cluster);
            Shell.in(node.folder(), """
                    printf three > edited
                    printf new > new
                    rm d/deleted
                    mv d/e/moved moved
                    chmod 600 d/kept
                    """);
            TreeImage before = TreeImage.ofFolder(node.folder());
            cluster.startAll();
            awaitPlaced(node);

            assertThat(TreeImage.ofFolder(node.folder()).items()).isEqualTo(before.items());
            assertThat(whatHappened(node, "edited")).containsExactly("edited", "edited", "created");
            assertThat(whatHappened(node, "d/deleted")).containsExactly("deleted", "created");
            assertThat(whatHappened(node, "d/kept")).containsExactly("created");
            assertThat(whatHappened(node, "new")).containsExactly("created");
            assertThat(whatHappened(node, "gone")).containsExactly("deleted", "created");
            assertThat(node.status().get("conflicts").asLong()).isZero();
            assertThat(node.status().get("fileBytes").asLong())
                    .isEqualTo(before.items().values().stream()
                            .filter(item -> item.type().equals("file"))
                            .mapToLong(TreeImage.Item::sizeBytes)
                            .sum());

            assertThat(node.httpApi().restore("gone").statusCode()).isEqualTo(200);
            awaitPlaced(node);
            assertThat(node.folder().resolve("gone")).hasContent("bye");
            cluster.awaitNewestFormat();
            requireSameFolders(cluster);
        }
    }

    private static void unpack(String build, LocalCluster cluster) throws Exception {
        Shell.in(cluster.home(), "tar --xattrs --same-permissions -xzf '" + ARCHIVES.resolve(build + ENDING) + "'");
    }

    /// The nodes have other ports than those in the archive, so one node is given the addresses of the others, as
    /// docs/servers.md describes.
    private static void startAtNewAddresses(LocalCluster cluster) throws Exception {
        for (Node node : cluster.nodes()) {
            node.embedWithKey();
            node.start();
        }
        HttpApiClient first = cluster.node(1).httpApi();
        for (Node other : List.of(cluster.node(2), cluster.node(3))) {
            String body = "{\"node\":\"%s\",\"address\":\"%s\"}".formatted(other.id(), other.address());
            Await.untilAsserted(
                    "the address is accepted",
                    SOON,
                    () -> requireSuccess(first.post("/v1/members/address", body, SOON)));
        }
        cluster.awaitReady();
    }

    /// Waits until the changes in the node's folder are in all folders.
    private static void awaitPlaced(Node node) throws Exception {
        requireSuccess(node.httpApi().sync(true, SOON));
    }

    private static void requireSuccess(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    /// Returns the entries of the node's folder, except for the files of the database.
    private static SortedMap<String, TreeImage.Item> ordinaryFiles(Node node) throws IOException {
        SortedMap<String, TreeImage.Item> items =
                new TreeMap<>(TreeImage.ofFolder(node.folder()).items());
        items.keySet().removeIf(path -> path.startsWith(DATABASE));
        return items;
    }

    /// A database from before 1.2.0 may already have been converted, which adds a revision and deletes its `-wal` and
    /// `-shm` files. The journal and the histories must still contain all earlier records.
    private static void requireReportedRecords(Node node, JsonNode reported) throws Exception {
        Predicate<JsonNode> isOrdinary = entry -> !entry.get("path").asString().startsWith(DATABASE);
        requireRecords(
                node.id() + ", entries",
                entries(node).stream().filter(isOrdinary).toList(),
                reported.get("entries").valueStream().filter(isOrdinary).toList());
        requireRecords(
                node.id() + ", conflicts",
                list(node, "/v1/conflicts", "conflicts"),
                reported.get("conflicts").valueStream().toList());
        requireOldestRecords(node, "/v1/journal?limit=10000", "changes", reported.get("journal"));
        for (Map.Entry<String, JsonNode> history : reported.get("histories").properties()) {
            if (!isCompanion(history.getKey())) {
                requireOldestRecords(node, "/v1/history/" + history.getKey(), "revisions", history.getValue());
            }
        }
    }

    /// The conversion does not keep the last versions of the `-wal` and `-shm` files.
    private static boolean isCompanion(String target) {
        return target.contains(DATABASE + "-");
    }

    /// @param field the field of the response that lists the records, newest first
    private static void requireOldestRecords(Node node, String target, String field, JsonNode reported)
            throws Exception {
        List<JsonNode> all = list(node, target, field);
        requireRecords(
                node.id() + ", " + target,
                all.subList(Math.max(0, all.size() - reported.size()), all.size()),
                reported.valueStream().toList());
    }

    /// Waits until root owns its private files in the catalog, and notes that in the reported entries. Another user
    /// who unpacks the archive owns the files, so there is nothing to repair.
    private static void awaitRepairOfOwners(Node node, JsonNode reported) throws Exception {
        for (String path : PRIVATE_FILES) {
            if (!Files.getOwner(node.folder().resolve(path)).getName().equals("root")) {
                continue;
            }
            Await.untilAsserted(
                    "root owns " + path,
                    SOON,
                    () -> assertThat(entryAt(path, entries(node)).get("owner").asString())
                            .isEqualTo("root"));
            entryAt(path, reported.get("entries").valueStream().toList())
                    .put("owner", "root")
                    .put("group", "root")
                    .set("changed", entryAt(path, entries(node)).get("changed"));
        }
    }

    private static ObjectNode entryAt(String path, List<JsonNode> entries) {
        return entries.stream()
                .filter(entry -> entry.get("path").asString().equals(path))
                .findFirst()
                .orElseThrow()
                .asObject();
    }

    private static List<JsonNode> entries(Node node) throws Exception {
        return get(node, "/v1/entries")
                .lines()
                .map(JsonMapper.shared()::readTree)
                .toList();
    }

    /// Compares only the fields that the earlier build reported, because later builds may add fields.
    private static void requireRecords(String what, List<JsonNode> actual, List<JsonNode> reported) {
        assertThat(actual).as(what).isNotEmpty().hasSameSizeAs(reported);
        for (int i = 0; i < actual.size(); i++) {

            for (Map.Entry<String, JsonNode> field : reported.get(i).properties()) {
                if (!MOMENTARY.contains(field.getKey())) {
                    assertThat((Object) actual.get(i).get(field.getKey()))
                            .as("%s: %s of %s", what, field.getKey(), reported.get(i))
                            .isEqualTo(field.getValue());
                }
            }
        }
    }

    /// Reads every version of every file, and compares its SHA-256 with that of the bytes which the earlier build
    /// returned.
    private static void requireReportedContents(Node node, JsonNode reported) throws Exception {
        assertThat(reported.get("contents").properties()).isNotEmpty();
        for (Map.Entry<String, JsonNode> content : reported.get("contents").properties()) {
            if (isCompanion(content.getKey())) {
                continue;
            }
            HttpResponse<byte[]> response = node.httpApi().bytes(content.getKey());
            assertThat(response.statusCode()).as(content.getKey()).isEqualTo(200);
            byte[] digest = MessageDigest.getInstance("SHA-256").digest(response.body());
            assertThat(HexFormat.of().formatHex(digest))
                    .as(content.getKey())
                    .isEqualTo(content.getValue().asString());
        }
    }

    /// Checks the rows on every node, and then adds a row. Before 1.2.0, the last rows were replicated only in the
    /// `-wal` file.
    private static void requireDatabaseInUse(LocalCluster cluster, JsonNode reported) throws Exception {
        List<String> rows =
                reported.get("rows").valueStream().map(JsonNode::asString).toList();
        for (Node node : cluster.nodes()) {
            // A copy that is made during the conversion may combine files of two versions.
            Await.untilAsserted(
                    node.id() + " has the rows",
                    SOON,
                    () -> assertThat(rowsInCopy(cluster, node)).isNotEmpty().isEqualTo(rows));
        }
        Shell.in(
                cluster.node(2).folder(),
                "sqlite3 -cmd '.timeout 60000' " + DATABASE + " \"insert into guests values('Zoe')\"");
        awaitPlaced(cluster.node(2));
        for (Node node : cluster.nodes()) {
            assertThat(rowsInCopy(cluster, node))
                    .as(node.id())
                    .isEqualTo(Stream.concat(rows.stream(), Stream.of("Zoe")).toList());
        }
    }

    /// Reads a copy of the database, because `sqlite3` would run a checkpoint and so change the folder.
    private static List<String> rowsInCopy(LocalCluster cluster, Node node) throws Exception {
        Path copy = Files.createTempDirectory(cluster.home(), "database");
        Shell.in(node.folder(), "cp " + DATABASE + "* '" + copy + "'");
        assertThat(Shell.in(copy, "sqlite3 " + DATABASE + " 'pragma integrity_check'"))
                .isEqualToIgnoringNewLines("ok");
        return Shell.in(copy, "sqlite3 " + DATABASE + " 'select name from guests order by name'")
                .lines()
                .toList();
    }

    private static void requireSameFolders(LocalCluster cluster) throws Exception {
        JsonNode verification = cluster.node(1).httpApi().verify(true);
        assertThat(verification.path("same").asBoolean(false))
                .as(verification.toString())
                .isTrue();
    }

    private static List<String> whatHappened(Node node, String path) throws Exception {
        return list(node, "/v1/history/" + path, "revisions").stream()
                .map(revision -> revision.get("what").asString())
                .toList();
    }

    private static List<JsonNode> list(Node node, String target, String field) throws Exception {
        return JsonMapper.shared()
                .readTree(get(node, target))
                .get(field)
                .valueStream()
                .toList();
    }

    private static String get(Node node, String target) throws Exception {
        HttpResponse<String> response = node.httpApi().get(target);
        requireSuccess(response);
        return response.body();
    }
}
