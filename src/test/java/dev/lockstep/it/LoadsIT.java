package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests heavy loads: many writers, many files, large files, and many kills.
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class LoadsIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster(Launch.BOTH_COMPILERS.toArray(String[]::new));

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final Duration PATIENCE = Duration.ofMinutes(15);
    private static final Duration STILL = Duration.ofSeconds(Effort.of(5, 30));
    private static final long RESIDENT_BYTES_MAX = 400_000_000;
    private static final long LOG_BYTES_MAX = 64_000_000;

    private final LocalCluster cluster = SHARED.cluster();
    private Area area;

    @BeforeEach
    void found() throws Exception {
        cluster.empty();
        area = SHARED.area();
    }

    @Test
    void concurrentWritersOfDifferentFilesLoseNothing() throws Exception {
        try (Rhythm first = Rhythm.start(
                Duration.ofMillis(Effort.of(20, 100)),
                100,
                beat -> area.write(cluster.node(1), "one-" + beat, "first " + beat))) {
            Rhythm.play(
                    Duration.ofMillis(Effort.of(20, 100)),
                    50,
                    beat -> Files.writeString(area.on(2).resolve("two-" + beat), "second " + beat));
            first.join();
        }
        area.awaitSameAndKept(SOON);
        for (Node node : cluster.nodes()) {
            assertThat(area.files(node)).hasSize(150);
        }
        for (int file = 0; file < 50; file++) {
            area.assertContent("two-" + file, "second " + file);
        }
    }

    @Test
    void replicationHandlesBinaryEmptySparseAndHardLinkedFiles() throws Exception {
        byte[] all = new byte[256];
        for (int i = 0; i < all.length; i++) {
            all[i] = (byte) i;
        }
        area.write(cluster.node(1), "all", all);
        area.write(cluster.node(2), "nothing", new byte[0]);
        area.write(cluster.node(3), "cut", all);
        area.write(cluster.node(1), "name", "before");
        Shell.in(area.on(1), "ln name other && truncate -s " + Effort.of(10, 100) + "M holes");
        area.awaitSameAndKept(SOON);
        area.write(cluster.node(2), "cut", new byte[0]);
        Files.writeString(area.on(1).resolve("other"), "through its other name");
        cluster.awaitSame(SOON);
        area.assertContent("all", all);
        area.assertContent("nothing", "");
        area.assertContent("cut", "");
        area.assertContent("name", "through its other name");
        area.assertContent("other", "through its other name");
        assertThat(area.on(3).resolve("holes")).hasSize(Effort.of(10, 100) * 1_048_576L);
    }

    @Test
    void concurrentWritesToOneFileLeaveNoPartialOrMixedFiles() throws Exception {
        int writes = Effort.of(100, 1_500);
        List<Rhythm> writers = new ArrayList<>();
        for (Node node : cluster.nodes()) {
            Path file = area.on(node).resolve("f");
            writers.add(Rhythm.start(
                    Duration.ofMillis(20),
                    writes,
                    beat -> Files.write(file, new SelfDescribing(node.id(), beat, 500).bytes())));
        }
        for (Rhythm writer : writers) {
            writer.join();
            writer.close();
        }
        cluster.awaitSame(Duration.ofMinutes(3));
        System.out.println("" + area.files(cluster.node(1)).size() + " files, the copies among them");
        for (Node node : cluster.nodes()) {
            try (Stream<Path> files = Files.list(area.on(node))) {
                for (Path file : files.toList()) {
                    assertThat(SelfDescribing.of(Files.readAllBytes(file)))
                            .as("%s is what one program wrote", file)
                            .isPresent();
                }
            }
        }
    }

    /// All nodes are killed simultaneously. In even rounds, the kill happens during a burst of changes. In odd
    /// rounds, the kill happens right after a `sync` has returned.
    @Test
    void replicatedFilesSurviveWhenAllNodesAreKilled() throws Exception {
        Area many = SHARED.area();
        List<String> paths = writeManyFiles(many);
        many.awaitSameAndKept(PATIENCE);
        Random random = new Random(1);
        for (int round = 0; round < Effort.of(2, 80); round++) {
            int first = round * 1_000;
            Rhythm.play(
                    Duration.ofMillis(15),
                    50 + random.nextInt(150),
                    beat -> Files.write(
                            area.on(1 + beat % 3).resolve("f" + (first + beat)),
                            new SelfDescribing("node" + (1 + beat % 3), first + beat, 200 + 40 * beat).bytes()));
            if (round % 2 == 1) {
                paths.addAll(commitTwoFiles(many, round));
            }
            Set<String> owed = onMajority();
            for (Node node : cluster.nodes()) {
                node.kill9();
            }
            cluster.startAll();
            many.awaitSameAndKept(PATIENCE);
            many.assertPaths(paths);
            assertWholeEverywhere(owed, round);
        }
        editArrivesAndThenTheLogIsStill(many);
    }

    private List<String> writeManyFiles(Area many) throws IOException {
        List<String> paths = new ArrayList<>(List.of("large"));
        many.write(cluster.node(2), "large", new SelfDescribing("node2", 1, 3_000_000).bytes());
        for (int file = 0; file < Effort.of(1_000, 100_000); file++) {
            String directory = "d" + file / 20;
            Node node = cluster.node(1 + file / 20 % 3);
            if (file % 20 == 0) {
                Files.createDirectory(many.on(node).resolve(directory));
                paths.add(directory);
            }
            many.write(node, directory + "/f" + file, "file " + file);
            paths.add(directory + "/f" + file);
        }
        return paths;
    }

    private List<String> commitTwoFiles(Area many, int round) throws Exception {
        many.write(cluster.node(1), "f" + round, "committed " + round);
        many.write(cluster.node(3), "g" + round, "committed " + round);
        for (Node node : cluster.nodes()) {
            var barrier = node.httpApi().sync(false, SOON);
            assertThat(barrier.statusCode()).as(barrier.body()).isEqualTo(200);
        }
        return List.of("f" + round, "g" + round);
    }

    private void assertWholeEverywhere(Set<String> owed, int round) throws IOException {
        for (Node node : cluster.nodes()) {
            assertThat(area.files(node).keySet())
                    .as("on %s after round %s", node.id(), round)
                    .containsAll(owed);
            for (String path : owed) {
                assertThat(SelfDescribing.of(Files.readAllBytes(area.on(node).resolve(path))))
                        .as("%s on %s", path, node.id())
                        .isPresent();
            }
        }
    }

    private void editArrivesAndThenTheLogIsStill(Area many) throws Exception {
        many.write(cluster.node(2), "d0/f0", "edited");
        many.awaitContent("d0/f0", "edited");
        long index = cluster.node(1).commitIndex();
        Await.stays(
                "the edited file still exists",
                STILL,
                () -> Files.isRegularFile(many.on(3).resolve("d0/f0")));
        assertThat(cluster.node(1).commitIndex()).isEqualTo(index);
        for (Node node : cluster.nodes()) {
            assertThat(node.residentBytes())
                    .as("resident bytes of %s", node.id())
                    .isLessThan(RESIDENT_BYTES_MAX);
        }
    }

    private Set<String> onMajority() throws IOException {
        Map<String, Integer> nodes = new TreeMap<>();
        for (Node node : cluster.nodes()) {
            try (Stream<Path> files = Files.list(area.on(node))) {
                files.forEach(file -> nodes.merge(file.getFileName().toString(), 1, Integer::sum));
            }
        }
        nodes.values().removeIf(count -> count < 2);
        return nodes.keySet();
    }

    /// A file is replaced by a directory while the node is down. The resulting conflict affects only that name.
    @Test
    void replacingAFileWithADirectoryDoesNotBlockOtherFiles() throws Exception {
        area.write(cluster.node(1), "f", "before");
        area.awaitSameAndKept(SOON);
        cluster.node(3).kill9();
        Files.delete(area.on(3).resolve("f"));
        Files.createDirectory(area.on(3).resolve("f"));
        Files.writeString(area.on(3).resolve("f/inside"), "inside");
        area.write(cluster.node(1), "f", "edited meanwhile");
        area.write(cluster.node(2), "g", "another");
        area.awaitContent(cluster.node(1), "g", "another");
        cluster.node(3).start();
        cluster.awaitReady();
        cluster.awaitSame(SOON);
        area.assertContent("f/inside", "inside");
        area.assertContent("g", "another");
        for (Node node : cluster.nodes()) {
            assertThat(area.files(node)).containsValue(Sha256.of("edited meanwhile".getBytes(StandardCharsets.UTF_8)));
        }
    }

    @Test
    void logSizeAndMemoryStayBoundedWhenLargeFilesAreEdited() throws Exception {
        byte[] megabyte = new byte[1_048_576];
        Random random = new Random(2);
        for (int file = 0; file < Effort.of(20, 1_000); file++) {
            random.nextBytes(megabyte);
            Files.write(area.on(1 + file % 3).resolve("f" + file), megabyte);
        }
        cluster.awaitSame(PATIENCE);
        long size = Effort.of(5, 50) * 1_048_576L;
        byte[] large = new byte[(int) size];
        random.nextBytes(large);
        Files.write(area.on(1).resolve("large"), large);
        byte[] edit = new byte[4_096];
        for (int count = 0; count < Effort.of(5, 100); count++) {
            random.nextBytes(edit);
            try (RandomAccessFile file =
                    new RandomAccessFile(area.on(1).resolve("large").toFile(), "rw")) {
                file.seek(random.nextLong(size - edit.length));
                file.write(edit);
            }
            String wanted = Sha256.of(area.on(1).resolve("large"));
            Await.until(
                    "edit " + count + " has arrived",
                    SOON,
                    () -> wanted.equals(Sha256.of(area.on(2).resolve("large")))
                            && wanted.equals(Sha256.of(area.on(3).resolve("large"))));
        }
        cluster.awaitSame(PATIENCE);
        for (Node node : cluster.nodes()) {
            long log = RaftDirectory.of(node).sizeBytes();
            System.out.println(node.id() + ": log " + log + " bytes, resident " + node.residentBytes() + " bytes");
            assertThat(log).as("bytes of the log of %s", node.id()).isLessThan(LOG_BYTES_MAX);
            assertThat(node.residentBytes())
                    .as("resident bytes of %s", node.id())
                    .isLessThan(RESIDENT_BYTES_MAX);
        }
    }
}
