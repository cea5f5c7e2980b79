package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.benchmark.Goals;
import dev.lockstep.effort.Effort;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests that an idle cluster does no work. Also tests the memory usage of nodes with many files.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class IdleClusterIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster();

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final Duration STILL = Duration.ofSeconds(Effort.of(10, 60));
    /// The allowance for log entries that are not edits, such as those for elections and configuration changes.
    private static final int OTHER_ENTRIES_MAX = 20;

    private static final long RESIDENT_BYTES_MAX = 300_000_000;

    private final LocalCluster cluster = SHARED.cluster();

    @Test
    void eachEditIsProposedOnceAndThenTheLogStopsGrowing() throws Exception {
        Area area = SHARED.area();
        cluster.awaitSame(SOON);
        long before = cluster.node(1).commitIndex();
        for (int edit = 0; edit < 1000; edit++) {
            area.write(cluster.node(1), "f" + edit % 50, "edit " + edit);
        }
        area.awaitSameAndKept(SOON);
        assertThat(cluster.node(1).commitIndex() - before).isBetween(1L, 1000L + OTHER_ENTRIES_MAX);
        assertStill(area);
    }

    @Test
    void idleNodesModifyNoFiles() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f", new SelfDescribing("node1", 1, 1024).bytes());
        area.awaitSameAndKept(SOON);
        // The lower of two measurements counts, because the JIT compiler may still be busy during the first.
        Duration used = Collections.min(
                List.of(Collections.max(processorTimeAtRest(area)), Collections.max(processorTimeAtRest(area))));
        Goals.report("processor time of an idle node in " + STILL.toSeconds() + " s", used, STILL.dividedBy(10));
    }

    private List<Duration> processorTimeAtRest(Area area) throws Exception {
        List<Duration> used = new ArrayList<>();
        for (Node node : cluster.nodes()) {
            used.add(node.processorTime());
        }
        assertStill(area);
        for (int i = 0; i < used.size(); i++) {
            used.set(i, cluster.nodes().get(i).processorTime().minus(used.get(i)));
        }
        return used;
    }

    private void assertStill(Area area) throws Exception {
        long index = cluster.node(1).commitIndex();
        List<String> stamps = new ArrayList<>();
        for (Node node : cluster.nodes()) {
            stamps.add(TreeImage.of(area.on(node)).stamps().toString());
        }
        Await.stays("the commit index does not change", STILL, new SlowLook(index)::isStill);
        for (int i = 0; i < stamps.size(); i++) {
            assertThat(TreeImage.of(area.on(i + 1)).stamps().toString())
                    .as("stamps on node%d", i + 1)
                    .isEqualTo(stamps.get(i));
        }
    }

    /// Polls the commit index only twice a second, so that the polling does not distort the measurement.
    private final class SlowLook {
        private final long index;
        private long asked;
        private boolean isStill = true;

        SlowLook(long index) {
            this.index = index;
        }

        boolean isStill() throws Exception {
            if (isStill && System.nanoTime() - asked > 500_000_000L) {
                asked = System.nanoTime();
                for (Node node : cluster.nodes()) {
                    isStill &= node.commitIndex() == index;
                }
            }
            return isStill;
        }
    }

    @Test
    void openingAndClosingAFileWithoutWritingCommitsNothing() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "f", "content");
        area.awaitSameAndKept(SOON);
        long before = cluster.node(1).commitIndex();
        for (int i = 0; i < 1000; i++) {
            FileChannel.open(area.on(1).resolve("f"), StandardOpenOption.WRITE).close();
        }
        area.awaitSameAndKept(SOON);
        assertThat(cluster.node(1).commitIndex() - before).isLessThanOrEqualTo(2);
        area.assertPaths("f");
    }

    @Test
    void constantlyChangingFileCausesABoundedNumberOfLogEntries() throws Exception {
        Area area = SHARED.area();
        int writes = Effort.of(2000, 20_000);
        long before = cluster.node(1).commitIndex();
        area.write(cluster.node(1), "f", "");
        area.awaitContent("f", "");
        try (FileChannel out = FileChannel.open(area.on(1).resolve("f"), StandardOpenOption.WRITE)) {
            Rhythm.play(Duration.ofSeconds(Effort.of(4, 20)).dividedBy(writes), writes, beat -> {
                String version = "version " + (10_000 + beat);
                out.write(ByteBuffer.wrap(version.getBytes(StandardCharsets.UTF_8)), 0);
            });
        }
        cluster.awaitSame(SOON);
        area.assertContent("f", "version " + (10_000 + writes - 1));
        assertThat(cluster.node(1).commitIndex() - before).isLessThan(200);
    }

    /// The files must arrive, the memory usage must stay bounded, and afterwards the Raft log must not grow.
    @Test
    @Timeout(value = 7, unit = TimeUnit.MINUTES)
    void tenThousandSmallFilesArriveWithBoundedMemoryUsage() throws Exception {
        Area area = SHARED.area();
        Path source = Files.createDirectory(cluster.home().resolve("source-" + area.name()));
        Random random = new Random(1);
        for (int i = 0; i < 10_000; i++) {
            Path directory = source.resolve("d" + i % 100);
            if (i < 100) {
                Files.createDirectory(directory);
            }
            byte[] content = new byte[1024 + random.nextInt(7 * 1024)];
            random.nextBytes(content);
            Files.write(directory.resolve("f" + i), content);
        }
        long start = System.nanoTime();
        Shell.in(source, "cp -a . '" + area.on(1) + "/copy'");
        cluster.awaitSame(Duration.ofMinutes(4));
        System.out.println("10000 files: " + Duration.ofNanos(System.nanoTime() - start));
        TreeImage wanted = TreeImage.of(source);
        for (Node node : cluster.nodes()) {
            assertThat(TreeImage.of(area.on(node).resolve("copy")).differences(node.id(), wanted, "source"))
                    .isEmpty();
        }
        assertStill(area);
        for (Node node : cluster.nodes()) {
            System.out.println("resident bytes of " + node.id() + ": " + node.residentBytes());
            assertThat(node.residentBytes())
                    .as("resident bytes of %s", node.id())
                    .isLessThan(RESIDENT_BYTES_MAX);
        }
    }
}
