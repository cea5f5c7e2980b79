package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.benchmark.Goals;
import dev.lockstep.it.Counting.Count;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Counts the work that real nodes do per file during a bulk copy. The counts depend on timing, because a busy
/// machine batches files differently and examines them more often. `BudgetTest` has the counts that do not.
/// **Goals may be lowered, but never raised.**
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class CostMeasurement {
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final int FILES_IN_DIRECTORY = 100;
    private static final int SMALL_FILES = 3000;
    private static final int MEDIUM_FILES = 300;

    // Each list contains the per-file limits for system calls, database operations, hash passes, comparisons and
    // allocated KB, in this order. The limits include a margin, because a busy machine batches files differently.
    private static final Budget SMALL =
            new Budget(List.of(12.0, 15.0, 1.2, 1.6, 46.0), List.of(12.5, 15.0, 1.2, 0.3, 42.0));
    // The budget for files that are written on a follower. The follower does extra work: it sends each file to
    // the leader, and then receives the file again in the Raft log.
    private static final Budget FORWARDED = new Budget(List.of(12.0, 15.0, 1.2, 1.6, 50.0), SMALL.receiver());
    private static final Budget MEDIUM =
            new Budget(List.of(34.0, 18.0, 1.2, 1.8, 170.0), List.of(34.0, 19.0, 1.2, 0.3, 56.0));
    private static final Budget DELETED =
            new Budget(List.of(8.0, 29.0, 0.1, 2.5, 65.0), List.of(20.0, 31.0, 0.1, 0.3, 50.0));

    private record Budget(List<Double> origin, List<Double> receiver) {}

    @Test
    void workPerFileInABulkCopy() throws Exception {
        // The first flag makes the JIT compiler start as early as it does by default. A later start would
        // slow the first copy and change the batch sizes. The second flag enables the flight recorder, which
        // counts the calls.
        List<String> flags = List.of("-XX:CompileThresholdScaling=1", "-XX:+FlightRecorder");
        try (LocalCluster cluster = LocalCluster.founded(flags)) {
            sources(cluster.home().resolve("first"), FILES_IN_DIRECTORY, 20_000);
            sources(cluster.home().resolve("small"), SMALL_FILES, 4_000);
            sources(cluster.home().resolve("other"), SMALL_FILES, 4_001);
            sources(cluster.home().resolve("medium"), MEDIUM_FILES, 100_000);
            // This first `cp` is a warm-up that makes the nodes load their classes. The flight recorder
            // counts only the methods of classes that are already loaded.
            Node leader = cluster.leader();
            Node follower = cluster.followers().getFirst();
            run(cluster, leader, "cp -r ../first .");

            // The copy with the fewest files is measured first. Otherwise, background work left over from a
            // larger copy would distort the count per file.
            count(cluster, leader, "medium", "cp -r ../medium .", MEDIUM_FILES, MEDIUM);
            count(cluster, leader, "small", "cp -r ../small .", SMALL_FILES, SMALL);
            count(cluster, follower, "forwarded", "cp -r ../other .", SMALL_FILES, FORWARDED);
            count(cluster, leader, "deleted", "rm -r small", SMALL_FILES, DELETED);

            cluster.awaitSame(SOON);
            assertThat(cluster.node(2).folder().resolve("medium/0/0")).hasSize(100_000);
            assertThat(cluster.node(2).folder().resolve("small")).doesNotExist();
        }
    }

    private static void count(LocalCluster cluster, Node writer, String name, String script, int files, Budget budget)
            throws Exception {
        Counting origin = Counting.begin(writer, cluster.home().resolve(name + "-origin.jfr"));
        Counting receiver =
                Counting.begin(cluster.followers().getLast(), cluster.home().resolve(name + "-receiver.jfr"));
        run(cluster, writer, script);
        report(name + ", origin", origin.end(), files, budget.origin());
        report(name + ", receiver", receiver.end(), files, budget.receiver());
    }

    private static void report(String whose, Map<Count, Double> counts, int files, List<Double> budget) {
        Iterator<Double> most = budget.iterator();
        counts.forEach((count, sum) -> Goals.report(whose + ": " + count + " per file", sum / files, most.next()));
    }

    /// Runs a script, and waits until its changes are on all nodes. The method requests a `sync` only after the
    /// last written file has arrived everywhere. An earlier `sync` would make the node send files sooner, which
    /// would increase the measured work.
    private static void run(LocalCluster cluster, Node writer, String script) throws Exception {
        Path mark = Path.of("done-" + System.nanoTime());
        Shell.in(writer.folder(), script + "; touch " + mark);
        for (Node node : cluster.nodes()) {
            Await.until(
                    "the mark is on " + node.id(),
                    SOON,
                    () -> Files.exists(node.folder().resolve(mark)));
        }
        Await.until(
                "the barrier has passed",
                SOON,
                () -> writer.httpApi().sync(true, SOON).statusCode() == 200);
    }

    private static void sources(Path root, int files, int sizeBytes) throws IOException {
        Random random = new Random(sizeBytes);
        byte[] content = new byte[sizeBytes];
        for (int i = 0; i < files; i++) {
            Path directory = Files.createDirectories(root.resolve(Integer.toString(i / FILES_IN_DIRECTORY)));
            random.nextBytes(content);
            Files.write(directory.resolve(Integer.toString(i % FILES_IN_DIRECTORY)), content);
        }
    }
}
