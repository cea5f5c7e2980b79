package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.benchmark.Goals;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/// Tests that nodes exit on SIGTERM, and that they exit together with the demo that started them.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class StoppingIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration STOP_GOAL = Duration.ofSeconds(5);
    private static final Duration SOON = Duration.ofMinutes(1);

    @TempDir
    private Path home;

    @Test
    void nodeStopsWhileWaitingForClusterCreation() throws Exception {
        try (LocalCluster cluster = LocalCluster.planned(3)) {
            Node first = cluster.node(1);
            first.start();
            Await.until("it waits", SOON, () -> first.logTail().contains("waiting for"));
            Goals.report(
                    "a node stops while it waits for its peers", first.term().took(), STOP_GOAL);
            assertThat(first.logTail()).doesNotContain("\tat ").contains("the node has stopped");
            cluster.startAll();
        }
    }

    @Test
    void nodeUnderLoadStopsAndCatchesUpAfterARestart() throws Exception {
        LocalCluster cluster = SHARED.cluster();
        AtomicBoolean isDone = new AtomicBoolean();
        Thread writer = Thread.ofPlatform().start(() -> write(cluster.node(1).folder(), isDone));
        try {
            Await.until(
                    "the work has reached node3",
                    SOON,
                    () -> Files.exists(cluster.node(3).folder().resolve("f30")));
            for (Node node : List.of(cluster.node(3), cluster.leader())) {
                if (node.isAlive()) {
                    Goals.report("a node stops under load", node.term().took(), STOP_GOAL);
                }
            }
        } finally {
            isDone.set(true);
            writer.join();
        }
        cluster.startAll();
        cluster.awaitSame(SOON);
    }

    /// A node must finish its last `syncfs` call before it exits. Otherwise, the node would treat the next boot
    /// as a power loss, and would revert the most recent deletions and renames.
    @Test
    void shutdownWaitsUntilASlowDiskIsFlushed() throws Exception {
        LocalCluster cluster = SHARED.cluster();
        Node slow = cluster.node(3);
        slow.kill9();
        slow.startUnder(List.of(
                "strace", "-Dfqq", "--seccomp-bpf", "-o", "/dev/null", "-e", "inject=syncfs:delay_enter=9000000"));
        cluster.startAll();

        Shell.Ended _ = slow.term();

        assertThat(slow.state().resolve("run")).content().contains("clean true");
        cluster.startAll();
    }

    private static void write(Path folder, AtomicBoolean isDone) {
        try {
            for (int i = 0; !isDone.get() && i < 20_000; i++) {
                Files.writeString(folder.resolve("f" + i % 400), "version " + i);
            }
        } catch (IOException failed) {
            throw new AssertionError(failed);
        }
    }

    // --- demo ---

    @Test
    void ctrlCStopsAllNodesOfTheDemo() throws Exception {
        try (Demo demo = Demo.start(home)) {
            assertThat(demo.nodes()).hasSize(3).allMatch(ProcessHandle::isAlive);
            assertThat(demo.output()).contains("data/node1/hello.txt", "./lockstep status", "Ctrl-C", "leader");
            assertOthersAreRefused(demo);
            long start = System.nanoTime();
            // On Ctrl-C, a terminal sends SIGINT to all foreground processes. The demo then stops its nodes.
            Shell.in(
                    home,
                    "kill -INT " + demo.process().pid() + " "
                            + demo.nodes().stream().map(node -> "" + node.pid()).collect(Collectors.joining(" ")));
            assertThat(demo.process().waitFor(SOON)).isTrue();
            Goals.report("the demo stops", Duration.ofNanos(System.nanoTime() - start), STOP_GOAL.plusSeconds(1));
            assertThat(demo.nodes()).noneMatch(ProcessHandle::isAlive);
            assertThat(demo.output()).contains("all nodes have ended").doesNotContain("to start it again");
            for (int node = 1; node <= 3; node++) {
                assertThat(home.resolve("data/.lockstep/node" + node + "/run"))
                        .as("the record of a clean shutdown")
                        .content()
                        .contains("clean true");
            }
        }
    }

    @Test
    void nodesExitByThemselvesWhenTheDemoIsKilled() throws Exception {
        try (Demo demo = Demo.start(home)) {
            demo.process().destroyForcibly().waitFor();
            Await.until(
                    "all nodes have ended", SOON, () -> demo.nodes().stream().noneMatch(ProcessHandle::isAlive));
        }
    }

    /// Asserts that a second demo with a different number of nodes refuses to use this demo's data directory.
    private void assertOthersAreRefused(Demo demo) throws Exception {
        String raft = Integer.toString(FreePorts.nextRange(2));
        String http = Integer.toString(FreePorts.nextRange(2));
        Shell.Ended other = Launch.command(home, "demo", "--nodes", "2", "--raft-port", raft, "--http-port", http);
        assertThat(other.code()).isEqualTo(1);
        assertThat(other.output()).contains("data holds a cluster that was created with nodes=3", "another --data");
        assertThat(demo.nodes()).allMatch(ProcessHandle::isAlive);
        assertThat(home.resolve("data/.lockstep/demo.pid"))
                .hasContent(Long.toString(demo.process().pid()));
    }
}
