package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.benchmark.Goals;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests nodes that are stopped or killed, and then restarted with the same command.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class RestartIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final Duration STOP_GOAL = Duration.ofSeconds(10);
    private static final int ENDED_BY_SIGTERM = 143;

    private final LocalCluster cluster = SHARED.cluster();

    @Test
    void eachNodeRejoinsAfterACleanShutdownAndModifiesNoFiles() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f", "edited before the restart");
        area.awaitSameAndKept(SOON);
        for (Node node : cluster.nodes()) {
            area.write(cluster.node(1), "f", "edited before the restart of " + node.id());
            area.awaitSameAndKept(SOON);
            var before = TreeImage.of(area.on(node)).stamps();
            assertEndedWell(node.term());
            node.start();
            cluster.awaitReady();
            area.awaitSameAndKept(SOON);
            assertThat(TreeImage.of(area.on(node)).stamps())
                    .as("untouched on %s", node.id())
                    .isEqualTo(before);
            area.assertContent("f", "edited before the restart of " + node.id());
        }
    }

    /// The node receives SIGTERM while files are being written to its folder.
    @Test
    void cleanShutdownUnderLoadLosesNothing() throws Exception {
        Area area = SHARED.area();
        List<String> paths = new ArrayList<>();
        Node writer = cluster.node(2);
        Rhythm.play(Duration.ofMillis(10), 200, beat -> {
            if (beat == 100) {
                Shell.Ended ended = writer.term();
                assertEndedWell(ended);
                Goals.report("a node stops while its folder is written to", ended.took(), STOP_GOAL);
            }
            area.write(writer, "f" + beat, "file " + beat);
            paths.add("f" + beat);
        });
        writer.start();
        cluster.awaitReady();
        area.awaitSameAndKept(SOON);
        area.assertPaths(paths);
    }

    private static void assertEndedWell(Shell.Ended ended) {
        assertThat(ended.code()).as("exit status after SIGTERM").isIn(0, ENDED_BY_SIGTERM);
    }

    @Test
    void clusterRestartsAfterACleanShutdownOfAllNodes() throws Exception {
        Area area = SHARED.area();
        List<String> paths = writeTree(area);
        area.awaitSameAndKept(SOON);
        for (Node node : cluster.nodes()) {
            assertEndedWell(node.term());
        }
        cluster.startAll();
        area.awaitSameAndKept(SOON);
        area.assertPaths(paths);
    }

    private List<String> writeTree(Area area) throws Exception {
        List<String> paths = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            Node node = cluster.node(1 + i % 3);
            Files.createDirectories(area.on(node).resolve("d" + i));
            area.write(node, "d" + i + "/f", "file " + i);
            paths.addAll(List.of("d" + i, "d" + i + "/f"));
        }
        area.write(cluster.node(2), "large", new SelfDescribing("node2", 1, 3_000_000).bytes());
        paths.add("large");
        return paths;
    }

    @Test
    void offlineChangesAreReplicatedAfterARestart() throws Exception {
        Area area = SHARED.area();
        Shell.in(area.on(1), """
                mkdir d e
                for f in kept modified deleted renamed same d/in e/in; do printf "old $f" > $f; done
                """);
        cluster.awaitSame(SOON);
        for (boolean isKilled : new boolean[] {false, true}) {
            Node second = cluster.node(2);
            if (isKilled) {
                second.kill9();
            } else {
                second.term();
            }
            String suffix = isKilled ? "2" : "1";
            String script = isKilled
                    ? "printf new2 > made2 && printf new2 > modified && rm kept && mv new1 new2 && rm -r e"
                    : """
                            printf new1 > made1 && printf new1 > modified && rm deleted && mv renamed new1
                            touch -r same .stamp && printf 'OLD same' > same && touch -r .stamp same && rm .stamp
                            mv d moved
                            """;
            Shell.in(area.on(second), script);
            second.start();
            cluster.awaitReady();
            cluster.awaitSame(SOON);
            area.assertContent("modified", "new" + suffix);
            area.assertContent("made" + suffix, "new" + suffix);
        }
        area.assertPaths("made1", "made2", "modified", "moved", "moved/in", "new2", "same");
        area.assertContent("new2", "old renamed");
        area.assertContent("same", "OLD same");
        area.assertContent("moved/in", "old d/in");
    }

    /// While a node is down, other nodes delete and edit files. After its restart, the node must not bring the
    /// deleted files back, and must not delete the edited files.
    @Test
    void restartedNodeDoesNotUndoRemoteDeletionsOrEdits() throws Exception {
        Area area = SHARED.area();
        for (String name : List.of("gone", "edited", "stays")) {
            area.write(cluster.node(1), name, "old");
        }
        area.awaitSameAndKept(SOON);
        Node third = cluster.node(3);
        third.kill9();
        area.delete(cluster.node(1), "gone");
        area.write(cluster.node(2), "edited", "new");
        Files.delete(area.on(third).resolve("edited"));
        third.start();
        cluster.awaitReady();
        area.awaitSameAndKept(SOON);
        area.assertPaths("edited", "stays");
        area.assertContent("edited", "new");
    }

    /// A file `a` is moved into a new directory that is also named `a`. The restarted node faces a cycle: it
    /// cannot create the directory while the file has the name, and cannot move the file without the directory.
    @Test
    void restartedNodeMovesAFileIntoADirectoryOfTheSameName() throws Exception {
        Area area = SHARED.area();
        Shell.in(area.on(1), """
                for f in same other deep twice into; do printf "content of $f" > $f; done
                ln -s nowhere link; mkdir stands; printf in > stands/in
                """);
        cluster.awaitSame(SOON);
        Node third = cluster.node(3);
        third.kill9();
        Shell.in(area.on(1), """
                mv same t; mkdir same; mv t same/same
                mv other t; mkdir other; mv t other/x
                mv deep t; mkdir -p deep/a/b; mv t deep/a/b/x
                mv twice t; mkdir twice; printf taken > twice/twice; mv t twice/second
                mv link t; mkdir link; mv t link/x
                mv into stands/in2; mv stands into
                """);
        cluster.awaitSame(SOON);
        third.start();
        cluster.awaitReady();
        cluster.awaitSame(SOON);
        area.assertContent("same/same", "content of same");
        area.assertContent("other/x", "content of other");
        area.assertContent("deep/a/b/x", "content of deep");
        area.assertContent("twice/twice", "taken");
        area.assertContent("twice/second", "content of twice");
        area.assertContent("into/in2", "content of into");
        area.assertPaths(
                "deep",
                "deep/a",
                "deep/a/b",
                "deep/a/b/x",
                "into",
                "into/in",
                "into/in2",
                "link",
                "link/x",
                "other",
                "other/x",
                "same",
                "same/same",
                "twice",
                "twice/second",
                "twice/twice");
    }

    /// After every kill, each file must contain exactly one complete version.
    @Test
    void killedNodeNeverLeavesAPartialFile() throws Exception {
        Area area = SHARED.area();
        Node writer = cluster.node(1);
        Node victim = cluster.node(3);
        for (int round = 0; round < Effort.of(2, 5); round++) {
            int first = round * 40;
            Rhythm.play(Duration.ofMillis(10), 40, beat -> {
                if (beat == 15) {
                    victim.kill9();
                }
                int sequence = first + beat;
                byte[] version = new SelfDescribing("node1", sequence, 1000 + 5000 * (beat % 10)).bytes();
                area.write(writer, "f" + beat % 10, version);
            });
            try (var files = Files.list(area.on(victim))) {
                assertThat(files).as("on the killed node").allMatch(file -> {
                    try {
                        return SelfDescribing.of(Files.readAllBytes(file)).isPresent();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
            }
            victim.start();
            cluster.awaitReady();
        }
        area.awaitSameAndKept(SOON);
        assertThat(area.files(victim)).hasSize(10);
    }
}
