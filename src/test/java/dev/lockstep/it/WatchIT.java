package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/// Tests changes that inotify does not report, reports late, or reports in an unusual way.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class WatchIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration SOON = Duration.ofSeconds(40);
    private static final Duration RESCAN = Duration.ofSeconds(75);
    /// A wrapper command that runs the node in a user namespace, where an inotify limit can be lowered without
    /// affecting the rest of the machine.
    private static final List<String> LIMITED =
            List.of("unshare", "-Ur", "sh", "-c", "echo $0 > /proc/sys/user/$1 && shift && exec \"$@\"");

    private final LocalCluster cluster = SHARED.cluster();

    private static List<String> limited(String what, int most) {
        List<String> prefix = new ArrayList<>(LIMITED);
        prefix.addAll(List.of(Integer.toString(most), what));
        return prefix;
    }

    private void restartLimited(Node node, String what, int most) throws Exception {
        List<String> trial = new ArrayList<>(limited(what, most));
        trial.add("true");
        assumeTrue(
                Shell.run(cluster.home(), trial, Duration.ofSeconds(10)).code() == 0,
                "this system lets one make a user namespace");
        node.term();
        node.startUnder(limited(what, most));
        cluster.awaitReady(node);
    }

    private static void makeDirectories(Path in, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            Files.createDirectory(in.resolve("d" + i));
        }
    }

    /// The test causes more events than the kernel can queue. It then creates directories, and edits, renames or
    /// deletes most of the existing files.
    @Test
    void inotifyQueueOverflowLosesNoFileChanges() throws Exception {
        Area area = SHARED.area();
        for (int i = 0; i < 40; i++) {
            area.write(cluster.node(1), "old" + i, "old " + i);
        }
        area.awaitSameAndKept(SOON);
        Node first = cluster.node(1);
        first.stop();
        overflow(area.on(first));
        Shell.in(area.on(first), """
                for d in 0 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19; do
                  mkdir new$d
                  i=0
                  while [ $i -lt 350 ]; do echo $d.$i > new$d/f$i; i=$((i+1)); done
                  mv new$d/f0 new$d/moved
                  rm new$d/f1
                  echo edited > new$d/f2
                done
                for i in 0 1 2 3 4 5 6 7 8 9; do rm old$i; echo edited > old1$i; mv old2$i old2$i.moved; done
                mv new3 new3.moved
                """);
        first.cont();
        cluster.awaitSame(Duration.ofMinutes(3));
        assertThat(first.logTail()).contains("event queue overflowed");
        assertThat(first.status().get("deletionsHalted").isNull()).isTrue();
        area.assertContent("new19/f349", "19.349\n");
        area.assertContent("new7/moved", "7.0\n");
        area.assertContent("new3.moved/f2", "edited\n");
        area.assertContent("old15", "edited\n");
        area.assertContent("old25.moved", "old 25");
        for (Node node : cluster.nodes()) {
            assertThat(area.on(node).resolve("old5")).doesNotExist();
            assertThat(area.on(node).resolve("new3")).doesNotExist();
            assertThat(area.on(node).resolve("new5/f1")).doesNotExist();
        }
    }

    /// Causes more events in a watched directory than the kernel can queue (16384 by default).
    private static void overflow(Path directory) throws Exception {
        // The file has to be read in one call, because a sysctl file returns nothing for a read at a later
        // offset.
        List<String> lines = Files.readAllLines(Path.of("/proc/sys/fs/inotify/max_queued_events"));
        int most = Integer.parseInt(lines.getFirst());
        assumeTrue(most <= 20_000, "the kernel's queue is of the usual size");
        for (int i = 0; i <= most / 2; i++) {
            Path shortLived = Files.createFile(directory.resolve("t"));
            Files.delete(shortLived);
        }
    }

    /// Almost all files are deleted while the event queue has overflowed. The node must not halt these deletions,
    /// because the deletions happened while the node was running and watching the folder.
    @Test
    void massDeletionIsReplicatedDespiteAnInotifyOverflow() throws Exception {
        Area area = SHARED.area();
        Shell.in(area.on(1), "mkdir d && cd d && for i in $(seq 0 199); do echo $i > f$i; done");
        cluster.awaitSame(SOON);
        Node first = cluster.node(1);
        first.stop();
        overflow(area.on(first));
        Shell.in(area.on(first), "rm -r d");
        first.cont();
        cluster.awaitSame(Duration.ofMinutes(2));
        area.assertPaths();
        assertThat(first.logTail()).contains("event queue overflowed");
        assertThat(first.status().get("deletionsHalted").isNull()).isTrue();
    }

    @Test
    void replicationContinuesWhenInotifyWatchesRunOut() throws Exception {
        Area area = SHARED.area();
        makeDirectories(area.on(1), 200);
        cluster.awaitSame(SOON);
        Node first = cluster.node(1);
        restartLimited(first, "max_inotify_watches", 50);
        JsonNode status = first.status();
        assertThat(status.get("watch").asString()).isEqualTo("degraded");
        assertThat(status.get("watchReason").asString()).contains("fs.inotify.max_user_watches");
        for (int i = 0; i < 200; i++) {
            Files.writeString(area.on(first).resolve("d" + i + "/f"), "written " + i);
        }
        // Some directories have no inotify watch, so `sync` must find these files without relying on events.
        assertThat(first.httpApi().sync(true, Duration.ofSeconds(30)).statusCode())
                .isEqualTo(200);
        for (int i = 0; i < 200; i++) {
            assertThat(area.on(2).resolve("d" + i + "/f")).hasContent("written " + i);
        }
        Files.writeString(area.on(first).resolve("d199/f"), "found by the rescan alone");
        Files.writeString(area.on(2).resolve("d198/f"), "of another node");
        Await.until(
                "a rescan has found the edit",
                RESCAN,
                () -> Files.readString(area.on(3).resolve("d199/f")).equals("found by the rescan alone"));
        cluster.awaitSame(SOON);
        first.term();
        first.start();
        cluster.awaitReady(first);
        assertThat(first.status().get("watch").asString()).isEqualTo("ok");
    }

    @Test
    void nodeFallsBackToScanningIfInotifyIsUnavailable() throws Exception {
        Area area = SHARED.area();
        Node first = cluster.node(1);
        restartLimited(first, "max_inotify_instances", 0);
        assertThat(first.status().get("watch").asString()).isEqualTo("degraded");
        assertThat(first.status().get("watchReason").asString()).contains("fs.inotify.max_user_instances");
        Files.writeString(area.on(first).resolve("f"), "found by comparing");
        Await.until(
                "the file has reached the other nodes",
                RESCAN,
                () -> Files.exists(area.on(2).resolve("f"))
                        && Files.exists(area.on(3).resolve("f")));
        Files.writeString(area.on(2).resolve("f"), "of another node");
        Await.until(
                "the edit has reached node1",
                SOON,
                () -> Files.readString(area.on(first).resolve("f")).equals("of another node"));
        Files.delete(area.on(first).resolve("f"));
        assertThat(first.httpApi().sync(true, Duration.ofSeconds(30)).statusCode())
                .isEqualTo(200);
        area.assertPaths();
        first.term();
        first.start();
        cluster.awaitReady(first);
        assertThat(first.status().get("watch").asString()).isEqualTo("ok");
    }

    /// Simulates an application that keeps its log file open.
    @Test
    void fileThatIsNeverClosedIsStillReplicated() throws Exception {
        Area area = SHARED.area();
        Path log = area.on(1).resolve("log");
        try (OutputStream out = Files.newOutputStream(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            int[] lines = {0};
            Rhythm.play(Duration.ofMillis(100), 60, beat -> {
                out.write(("line " + beat + "\n").getBytes(StandardCharsets.UTF_8));
                lines[0]++;
            });
            Await.until(
                    "all lines are elsewhere, and the file is still open",
                    SOON,
                    () -> Files.readAllLines(area.on(2).resolve("log")).size() == lines[0]);
        }
        cluster.awaitSame(SOON);
        area.assertPaths("log");
    }

    /// Simulates an upload that takes a few seconds over a link with frequent stalls.
    @Test
    void newFileAppearsOnOtherNodesOnlyWhenComplete() throws Exception {
        Area area = SHARED.area();
        Path video = area.on(1).resolve("video");
        Set<Long> seen = new TreeSet<>();
        try (OutputStream out = Files.newOutputStream(video)) {
            Rhythm.play(Duration.ofMillis(400), 8, beat -> {
                out.write(new byte[100_000]);
                Path there = area.on(3).resolve("video");
                if (Files.exists(there)) {
                    seen.add(Files.size(there));
                }
            });
        }
        assertThat(seen).as("sizes on another node, before the file was closed").isEmpty();
        cluster.awaitSame(SOON);
        area.assertContent("video", new byte[800_000]);
    }

    /// New versions must arrive while the file is being written, not only when the writer pauses.
    @Test
    void continuouslyWrittenFileIsReplicatedWhileStillGrowing() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "log", "");
        area.awaitContent("log", "");
        Path log = area.on(1).resolve("log");
        List<Integer> seen = new ArrayList<>();
        try (OutputStream out = Files.newOutputStream(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            Rhythm.play(Duration.ofMillis(50), 200, beat -> {
                out.write("x".getBytes(StandardCharsets.UTF_8));
                Path there = area.on(3).resolve("log");
                seen.add(Files.exists(there) ? (int) Files.size(there) : 0);
            });
        }
        assertThat(seen.stream().distinct().count()).as("sizes seen: %s", seen).isGreaterThanOrEqualTo(3);
        cluster.awaitSame(SOON);
        area.assertContent("log", "x".repeat(200));
    }

    /// Each file is renamed with link(2) followed by unlink(2).
    @Test
    void fileIsReplicatedWhenRenamedWithLinkAndUnlink() throws Exception {
        Area area = SHARED.area();
        for (int i = 0; i < 50; i++) {
            Shell.in(
                    area.on(1 + i % 3),
                    "printf 'content %1$s' > .part%1$s && ln .part%1$s f%1$s && rm .part%1$s".formatted(i));
        }
        Await.until(
                "the last file is on all nodes",
                SOON,
                () -> Files.exists(area.on(1).resolve("f49"))
                        && Files.exists(area.on(2).resolve("f49"))
                        && Files.exists(area.on(3).resolve("f49")));
        cluster.awaitSame(SOON);
        List<String> paths = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            paths.add("f" + i);
            area.assertContent("f" + i, "content " + i);
        }
        area.assertPaths(paths);
    }
}
