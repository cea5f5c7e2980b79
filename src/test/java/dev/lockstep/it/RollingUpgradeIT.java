package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.Build;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;

/// Tests clusters that mix the previous release with the current build. [StoredDataIT] opens the data of all
/// releases.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class RollingUpgradeIT {
    /// The commit of release 1.2.0.
    private static final String PREVIOUS_RELEASE = "c8c849e5";

    private static final Duration SOON = Duration.ofMinutes(1);

    /// Files from both versions are replicated, `status` shows which node runs which version, and the upgraded
    /// node keeps its history.
    @Test
    void previousReleaseWorksBesideThisBuildUntilTheLastNodeIsUpgraded() throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(3).embedding(3)) {
            Node older = cluster.node(1);
            older.startUnder(previousRelease());
            cluster.startAll();
            saveOnEachNode(cluster, 1);
            requireGathered(cluster, older);
            requireLocksAndCredentials(cluster);
            Await.assertedByCommand(
                    "the builds are named",
                    SOON,
                    () -> assertThat(status(cluster))
                            .containsPattern(
                                    "Builds differ: 1.2.0.* on node1; \\Q" + Build.TEXT + "\\E on node2, node3\n"));

            Node downgraded = cluster.node(2);
            downgraded.term();
            downgraded.startUnder(previousRelease());
            cluster.awaitReady(downgraded);
            saveOnEachNode(cluster, 2);

            downgraded.term();
            cluster.startAll();
            older.term();
            cluster.startAll();
            cluster.awaitSame(SOON);
            assertThat(whatHappened(older, "large-node2")).containsExactly("edited", "created");
            cluster.awaitNewestFormat();
            Await.assertedByCommand(
                    "the builds are the same",
                    SOON,
                    () -> assertThat(status(cluster)).contains("node1").doesNotContain("Builds"));

            older.term();
            older.startUnder(previousRelease());
            assertThat(older.awaitEnd().output()).contains("was written by the newer build");
        }
    }

    private static void saveOnEachNode(LocalCluster cluster, int version) throws Exception {
        for (Node node : cluster.nodes()) {
            Files.write(
                    node.folder().resolve("small-" + node.id()), new SelfDescribing(node.id(), version, 500).bytes());
            Files.write(
                    node.folder().resolve("large-" + node.id()),
                    new SelfDescribing(node.id(), version, 2_000_000).bytes());
        }
        cluster.awaitSame(SOON);
    }

    private static void requireLocksAndCredentials(LocalCluster cluster) throws Exception {
        Node node = cluster.node(2);
        Shell.Ended ended =
                Launch.command(cluster.home(), "lock", "--api", node.http(), "job", "--", "touch", "has-run");
        assertThat(ended.code()).as(ended.output()).isZero();
        assertThat(cluster.home().resolve("has-run")).exists();
        String credential = "{\"name\":\"kiosks\",\"role\":\"read\"}";
        assertThat(node.httpApi()
                        .post("/v1/access/add-everywhere", credential, SOON)
                        .body())
                .contains("\"secret\"");
    }

    /// Checks `sync --from-all` in both directions.
    private static void requireGathered(LocalCluster cluster, Node older) throws Exception {
        Shell.in(older.folder(), "mkdir job; head -c 30M /dev/urandom > job/large");
        Shell.Ended ended = Launch.command(
                cluster.home(), "sync", "--api", cluster.node(2).http(), "--from-all", "job", "--timeout", "50");
        assertThat(cluster.node(2).folder().resolve("job/large"))
                .as(ended.output())
                .hasSize(30 << 20);
        assertThat(ended.code()).as(ended.output()).isZero();
        Shell.Ended onOlder = Launch.command(cluster.home(), "sync", "--api", older.http(), "--from-all");
        assertThat(onOlder.code()).as(onOlder.output()).isZero();
    }

    /// The other nodes have restarted since the member went down, so they have never heard its version, and the
    /// log has no command that needs a recent format.
    @Test
    void memberThatIsDownTakesNoFeatureAwayAndCanReturnWithThePreviousRelease() throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(3).embedding(1, 2)) {
            for (Node node : cluster.nodes()) {
                node.startUnder(previousRelease());
            }
            cluster.startAll();
            for (Node node : cluster.nodes()) {
                node.term();
            }
            cluster.node(1).start();
            cluster.node(2).start();
            cluster.awaitReady(cluster.node(1));
            cluster.awaitReady(cluster.node(2));

            requireLocksAndCredentials(cluster);
            Shell.in(cluster.node(1).folder(), """
                    sqlite3 app.db '.dbconfig no_ckpt_on_close on' 'pragma journal_mode = wal' \\
                        "create table t(x); insert into t values ('kept')"
                    test -s app.db-wal
                    """);
            Node returning = cluster.node(3);
            assertThat(cluster.node(1).httpApi().sync(false, SOON).statusCode()).isEqualTo(200);
            assertThat(cluster.node(1).stateFormat()).isEqualTo("format 4");
            returning.startUnder(previousRelease());
            cluster.awaitReady(returning);
            assertThat(cluster.node(1).httpApi().sync(true, SOON).statusCode()).isEqualTo(200);

            for (Node node : List.of(cluster.node(2), returning)) {
                assertThat(node.folder()).isDirectoryNotContaining("glob:**-{wal,shm}");
                Shell.in(node.folder(), "test $(sqlite3 'file:app.db?immutable=1' 'select x from t') = kept");
            }
        }
    }

    /// An application log file grows on each node. While a node is stopped for its upgrade, the test also creates
    /// a conflict in its folder.
    @Test
    void rollingUpgradeLosesNoAppendedDataOrConflictCopies() throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(3)) {
            List<String> released = previousRelease();
            for (Node node : cluster.nodes()) {
                node.startUnder(released);
            }
            cluster.startAll();
            Map<String, StringBuilder> logs = new TreeMap<>();
            for (Node node : cluster.nodes()) {
                logs.put(node.id() + ".log", new StringBuilder("x".repeat(logs.size() * logs.size() * 300_000)));
                Files.writeString(node.folder().resolve(node.id() + ".log"), logs.get(node.id() + ".log"));
            }
            try (ScheduledExecutorService programs = Executors.newSingleThreadScheduledExecutor()) {
                Future<?> logging = programs.scheduleWithFixedDelay(
                        () -> cluster.nodes().forEach(node -> log(node, logs)), 0, 250, TimeUnit.MILLISECONDS);
                for (Node node : cluster.nodes()) {
                    upgradeWithAConflict(cluster, node);
                }
                cluster.awaitNewestFormat();
                assertThat(logging).isNotDone();
            }
            cluster.awaitSame(SOON);

            for (Node node : cluster.nodes()) {
                logs.forEach((name, text) -> assertThat(node.folder().resolve(name))
                        .hasBinaryContent(text.toString().getBytes(StandardCharsets.UTF_8)));
                assertThat(node.status().get("conflicts").asLong()).isEqualTo(3);
            }
            Path followed = cluster.node(2).folder().resolve("node1.log");
            Await.until("a log is continued in place", SOON, () -> {
                try (FileChannel follower = FileChannel.open(followed)) {
                    log(cluster.node(1), logs);
                    cluster.awaitSame(SOON);
                    return follower.size() == Files.size(followed);
                }
            });
        }
    }

    /// Root has deployed a site on node1, into a directory of the web server.
    @Test
    void upgradeClosesWhatThePreviousReleaseHasOpened() throws Exception {
        assumeTrue("root".equals(System.getProperty("user.name")), "only root may work as several users");
        try (LocalCluster cluster = LocalCluster.planned(3).embedding(1, 2, 3)) {
            for (Node node : cluster.nodes()) {
                node.startUnder(previousRelease());
            }
            cluster.startAll();
            Shell.in(cluster.node(1).folder(), """
                    install -d -o www-data -g www-data site && cd site
                    mkdir uploads && echo page > index.html
                    install -m 600 /dev/null key && install -m 640 -g staff /dev/null config && mkdir -m 700 private
                    install -d -m 2770 -g staff team && install -d -m 1777 drop
                    install -m 600 /dev/null listed && setfacl -m "$(seq -s, -f u:%g:r 3000 3099)" listed
                    """);
            assertThat(cluster.node(1).httpApi().sync(true, SOON).statusCode()).isEqualTo(200);
            assertThat(Shell.in(cluster.node(2).folder(), "stat -c %U site/key"))
                    .isEqualTo("www-data\n");

            for (Node node : cluster.nodes().reversed()) {
                node.term();
                cluster.startAll();
            }
            cluster.awaitNewestFormat();

            for (Node node : cluster.nodes()) {
                Path site = node.folder().resolve("site");
                Await.assertedByCommand(
                        "the leaks are closed on " + node.id(),
                        SOON,
                        () -> assertThat(
                                        Shell.in(
                                                site,
                                                "stat -c '%n %a %U:%G' key config private team drop; getfacl -c listed | grep -c ^user:3"))
                                .isEqualTo("""
                                key 600 root:root
                                config 640 root:staff
                                private 700 root:root
                                team 2770 root:staff
                                drop 1777 root:root
                                100
                                """));
                assertThat(Shell.in(site, "stat -c %U uploads index.html").lines())
                        .containsOnly(node == cluster.node(1) ? "root" : "www-data");
            }
        }
    }

    private static void log(Node node, Map<String, StringBuilder> logs) {
        StringBuilder text = Objects.requireNonNull(logs.get(node.id() + ".log"));
        String line = "line at " + text.length() + "\n";
        try {
            Files.writeString(node.folder().resolve(node.id() + ".log"), line, StandardOpenOption.APPEND);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        text.append(line);
    }

    private static void upgradeWithAConflict(LocalCluster cluster, Node node) throws Exception {
        Node other = cluster.node(node == cluster.node(1) ? 2 : 1);
        String name = "letter-" + node.id();
        node.term();
        Files.writeString(node.folder().resolve(name), "while it was stopped");
        Files.writeString(other.folder().resolve(name), "first");
        Await.until(
                "the first text is committed",
                SOON,
                () -> other.httpApi().sync(false, SOON).statusCode() == 200);
        node.start();
        cluster.awaitReady(node);
        Await.until(
                "the first text is placed",
                SOON,
                () -> Files.readString(node.folder().resolve(name)).equals("first"));
    }

    private static String status(LocalCluster cluster) throws Exception {
        return Launch.command(cluster.home(), "status", "--api", cluster.node(2).http())
                .output();
    }

    /// Builds the previous release, and returns a wrapper command that runs this release
    /// instead of the current build. The wrapper replaces the path of the build directory in all arguments. It
    /// also resets the JIT thresholds to their defaults, because the release has no ahead-of-time cache.
    private static List<String> previousRelease() throws Exception {
        Path root = Launch.BUILT.resolveSibling("");
        assumeTrue(
                Shell.run(root, List.of("git", "cat-file", "-e", PREVIOUS_RELEASE), SOON)
                                .code()
                        == 0,
                "this checkout lacks the history");
        Shell.Ended built =
                Shell.run(root, List.of("scripts/build/released.sh", PREVIOUS_RELEASE), Duration.ofMinutes(10));
        assertThat(built.code()).as(built.output()).isZero();
        String script = """
                set -- "${@/#-XX:AOTCache=*/-XX:AOTMode=auto}"
                set -- "${@/#-XX:CompileThresholdScaling=*/-XX:CompileThresholdScaling=1}"
                exec "${@/"$0"/"$RELEASED"}"
                """;
        String released = built.output().lines().toList().getLast();
        return List.of("env", "RELEASED=" + released, "bash", "-c", script, Launch.BUILT.toString());
    }

    private static List<String> whatHappened(Node node, String path) throws Exception {
        JsonNode history = node.httpApi().history(path);
        return StreamSupport.stream(history.get("revisions").spliterator(), false)
                .map(line -> line.get("what").asString())
                .toList();
    }
}
