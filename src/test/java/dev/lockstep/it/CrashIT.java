package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Kills nodes at random times and at each fail point, and checks that no data is lost.
@Timeout(value = 90, unit = TimeUnit.MINUTES)
final class CrashIT {
    private static final int SNAPSHOT_ENTRIES = 40;

    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster(
            "-Dlockstep.snapshotTriggerEntries=" + SNAPSHOT_ENTRIES, "-Dlockstep.segmentBytesMax=16384");

    private static final int CYCLES = Integer.getInteger("lockstep.cycles", Effort.of(5, 200));

    private static final int JUDGED_EVERY = 10;
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final Duration REACHED = Duration.ofMinutes(2);
    private static final int KILLED = 137;

    private static final Set<FailPoint> AT_A_START = EnumSet.of(
            FailPoint.INCARNATION_COUNTED, FailPoint.RUN_RECORDED, FailPoint.INSTALL_VERIFIED, FailPoint.INSTALL_DONE);

    private static final int LIVES_ROUNDS = 5;
    private static final String GROWING = "growing.log";

    private final LocalCluster cluster = SHARED.cluster();
    private Area area;

    @BeforeEach
    void found() throws Exception {
        area = SHARED.area();
    }

    /// Kills one, two or all three nodes at a random time during a mixed workload.
    @Test
    void killsAtRandomTimesLoseNothing() throws Exception {
        Random random = new Random(1);
        for (int cycle = 0; cycle < CYCLES; cycle++) {
            int first = cycle * 1_000;
            int killAt = random.nextInt(60);
            int count = random.nextInt(4) == 0 ? 3 : 1 + random.nextInt(2);
            List<Node> victims = new ArrayList<>(cluster.nodes());
            java.util.Collections.shuffle(victims, random);
            List<Node> killed = victims.subList(0, count);
            Rhythm.play(Duration.ofMillis(15), 70, beat -> {
                work(random, first + beat);
                if (beat == killAt) {
                    for (Node victim : killed) {
                        victim.kill9();
                    }
                }
            });
            for (Node node : cluster.nodes()) {
                if (!node.isAlive()) {
                    node.start();
                }
            }
            if (cycle % JUDGED_EVERY == JUDGED_EVERY - 1 || cycle == CYCLES - 1) {
                judge("cycle " + cycle);
            }
        }
    }

    /// Makes one random change. Each path is written on only one node, so that no conflicts arise.
    private void work(Random random, int sequence) throws IOException {
        Node node = cluster.node(1 + random.nextInt(3));
        String path = node.id() + "-" + random.nextInt(25);
        boolean isThere = Files.exists(area.on(node).resolve(path));
        if (isThere && random.nextInt(6) == 0) {
            area.delete(node, path);
        } else {
            int length = new int[] {300, 2_000, 20_000, 50_000, 150_000}[random.nextInt(5)];
            area.write(node, path, new SelfDescribing(node.id(), sequence, length).bytes());
        }
    }

    private void judge(String when) throws IOException {
        try {
            cluster.awaitReady();
            area.awaitSameAndKept(SOON);
            for (Node node : cluster.nodes()) {
                try (var files = Files.list(area.on(node))) {
                    for (var file : files.filter(Files::isRegularFile)
                            .filter(one -> !one.endsWith(GROWING))
                            .toList()) {
                        assertThat(SelfDescribing.of(Files.readAllBytes(file)))
                                .as("%s on %s after %s", file.getFileName(), node.id(), when)
                                .isPresent();
                    }
                }
            }
        } catch (AssertionError | ConditionTimeoutException failed) {
            System.err.println(cluster.report());
            throw failed;
        }
    }

    /// The process dies at a fail point, and is restarted with the same command. [EraseIT] covers the fail points
    /// of `lockstep erase`.
    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.MATCH_NONE,
            names = {"ERASING_.*", "MEMBERS_.*"})
    void crashAtAnyFailPointLosesNoData(FailPoint point) throws Exception {
        Node victim = cluster.node(2);
        prepare();
        Path triggers = Files.createDirectories(cluster.home().resolve("triggers"));
        Path trigger = triggers.resolve(point.toString());
        List<String> armed = armed(triggers);
        // The node still has its fail points enabled from the previous test case, so most cases need no restart.
        boolean needsStart = AT_A_START.contains(point) || !victim.runsWith(armed);
        if (needsStart) {
            victim.kill9();
        }
        if (point == FailPoint.INSTALL_VERIFIED || point == FailPoint.INSTALL_DONE) {
            cutLogPast();
        }
        Files.createFile(trigger);
        victim.startWith(armed);
        if (needsStart) {
            victim.start();
        }
        Await.until(
                "the node is ready or has exited",
                SOON,
                () -> !victim.isAlive() || victim.httpApi().isReady());
        if (point == FailPoint.LOG_ENTERING) {
            makeLeader(victim);
        }
        try (Rhythm _ = Rhythm.start(Duration.ofMillis(200), 600, this::everyKindOfChange)) {
            Await.until(point + " is reached", REACHED, () -> !victim.isAlive());
        } catch (ConditionTimeoutException neverReached) {
            System.err.println(cluster.report());
            throw neverReached;
        }
        assertThat(victim.awaitEnd().code()).isEqualTo(KILLED);
        Files.delete(trigger);
        victim.start();
        judge(point.toString());
    }

    /// Returns the JVM flags that enable all fail points. The node crashes at a fail point as soon as the
    /// directory `triggers` contains a file that is named after that fail point.
    static List<String> armed(Path triggers) {
        return List.of(Stream.of(FailPoint.values())
                .map(point -> point + "=panic-if:" + triggers)
                .collect(Collectors.joining(",", "-Dlockstep.failpoints=", "")));
    }

    /// Commits changes until the running nodes have compacted their Raft logs. The stopped node can then catch up
    /// only from a snapshot.
    private void cutLogPast() throws Exception {
        Node leader = cluster.leader();
        long wanted = leader.commitIndex() + 4 * SNAPSHOT_ENTRIES;
        AtomicInteger round = new AtomicInteger();
        Await.until("the log is compacted", SOON, () -> {
            for (int i = 0; i < SNAPSHOT_ENTRIES / 2; i++) {
                area.write(cluster.node(1), "counter", new SelfDescribing("n1", round.incrementAndGet(), 300).bytes());
                cluster.node(1).httpApi().sync(false, SOON);
            }
            return leader.status().get("snapshotIndex").asLong() >= wanted;
        });
    }

    private void makeLeader(Node victim) {
        String body = "{\"node\":\"" + victim.id() + "\"}";
        Await.until(
                victim.id() + " leads",
                SOON,
                () -> !victim.isAlive()
                        || cluster.node(1)
                                        .httpApi()
                                        .post("/v1/leader/transfer", body, REACHED)
                                        .statusCode()
                                == 200);
    }

    private void prepare() throws Exception {
        for (int i = 0; i < 4; i++) {
            area.write(cluster.node(1), "edited-" + i, new SelfDescribing("before", i, 700 + i).bytes());
        }
        area.awaitSameAndKept(SOON);
    }

    /// Creates, edits, renames and deletes files, both in the victim's folder and in the folder of node1.
    private void everyKindOfChange(int round) throws IOException {
        for (int number : List.of(1, 2)) {
            Node node = cluster.node(number);
            String own = "n" + number + "-" + round;
            area.write(node, own, new SelfDescribing(node.id(), round, 500).bytes());
            area.write(node, own + "-large", new SelfDescribing(node.id(), round, 70_000).bytes());
            area.write(node, "rewritten-" + number, new SelfDescribing(node.id(), round, 600).bytes());
            if (round > 0) {
                String last = "n" + number + "-" + (round - 1);
                area.move(node, last, "moved-" + last);
                area.delete(node, last + "-large");
            }
            if (round >= LIVES_ROUNDS) {
                // This file is old enough to have reached the other nodes, so they have to delete it.
                area.delete(node, "moved-n" + number + "-" + (round - LIVES_ROUNDS));
            }
        }
        area.append(cluster.node(1), GROWING, "line " + round + "\n");
        Files.createDirectory(area.on(1).resolve("directory-" + round));
        area.write(cluster.node(1), "edited-" + round % 4, new SelfDescribing("edit", round, 800).bytes());
    }

    /// The node is killed repeatedly before it has finished starting.
    @Test
    void killsDuringStartupLoseNothing() throws Exception {
        prepare();
        Node victim = cluster.node(3);
        victim.kill9();
        Random random = new Random(7);
        for (int i = 0; i < Effort.of(5, 30); i++) {
            area.write(cluster.node(1), "while-down-" + i, new SelfDescribing("n1", i, 400).bytes());
            area.write(victim, "in-dead-folder-" + i, new SelfDescribing("n3", i, 400).bytes());
            victim.start();
            // Processor time measures how far the start has got, however busy the machine is.
            Duration part = Duration.ofMillis(100 + random.nextInt(2_000));
            Await.until(
                    "a part of the start is done",
                    SOON,
                    () -> victim.processorTime().compareTo(part) > 0);
            victim.kill9();
        }
        victim.start();
        judge("kills during the start");
    }

    /// The old version remains intact while the new one is received, and no partial file is left after the
    /// restart.
    @Test
    void crashDuringALargeTransferLeavesTheOldVersionIntact() throws Exception {
        int length = Effort.of(10_000_000, 40_000_000);
        byte[] old = new SelfDescribing("n1", 1, length).bytes();
        area.write(cluster.node(1), "large", old);
        area.awaitSameAndKept(SOON);
        Node victim = cluster.node(3);
        victim.kill9();
        victim.startWith(List.of("-Dlockstep.failpoints=receiving.synced=panic"));
        victim.start();
        cluster.awaitReady(victim);
        area.write(cluster.node(1), "large", new SelfDescribing("n1", 2, length + 1).bytes());
        assertThat(victim.awaitEnd().code()).isEqualTo(KILLED);
        assertThat(SelfDescribing.of(Files.readAllBytes(area.on(victim).resolve("large"))))
                .contains(new SelfDescribing("n1", 1, length));
        victim.startWith(List.of());
        victim.start();
        judge("a kill while a large file was received");
        try (var staged = Files.list(victim.state().resolve("staged"))) {
            assertThat(staged.map(file -> file.getFileName().toString())).noneMatch(name -> name.contains(".part-"));
        }
    }

    /// A node that runs out of heap must exit, instead of continuing in a partly working state.
    @Test
    void outOfMemoryErrorStopsTheNode() throws Exception {
        Node victim = cluster.node(3);
        victim.kill9();
        victim.startWith(List.of("-Xms14m", "-Xmx14m", "-XX:MaxNewSize=4m"));
        victim.start();
        AtomicInteger round = new AtomicInteger();
        Await.until("the node has exited", SOON, () -> {
            int next = round.incrementAndGet();
            area.write(cluster.node(1), "f" + next % 50, new SelfDescribing("n1", next, 30_000).bytes());
            return !victim.isAlive();
        });
        Shell.Ended ended = victim.awaitEnd();
        assertThat(ended.output()).contains("OutOfMemoryError");
        assertThat(ended.code()).isNotZero();
        victim.startWith(List.of());
        victim.start();
        judge("a node without memory");
    }

    @Test
    void backgroundThreadBugStopsTheNodeWithAOneLineMessage() throws Exception {
        Node victim = cluster.node(3);
        victim.kill9();
        victim.startWith(List.of("-Dlockstep.failpoints=" + FailPoint.PERIODIC_ROUND + "=defect"));
        victim.start();
        Shell.Ended ended = victim.awaitEnd();
        victim.startWith(List.of());
        Path trace = victim.state().resolve("defect");
        assertThat(ended.code()).isOne();
        assertThat(ended.output().lines().filter(line -> line.contains("fail point periodic.round")))
                .singleElement()
                .asString()
                .contains("the node cannot continue: a defect in the thread ")
                .endsWith(trace.toString());
        assertThat(trace).content().contains("at dev.lockstep.base.periodic.Periodic");
        victim.start();
        judge("a defect");
    }
}
