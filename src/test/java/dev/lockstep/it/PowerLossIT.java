package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.folder.UniqueMounts;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/// Simulates power losses while files are written on all nodes.
///
/// Each node has a separate disk for its folder. In some runs, the state directory is on that disk, too. In the
/// other runs, the state directory loses no data. The disk is shut down between two writes, and ext4 replays its
/// journal before the node starts again. The node is told that the machine has rebooted (`lockstep.bootId`),
/// except in rounds where a single disk is only mounted again.
///
/// The writers fsync each file. A file whose fsync had not completed is not checked. `-Dlockstep.rounds` sets the
/// number of power losses.
@Timeout(value = 60, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // each run sets up its own disks in found()
final class PowerLossIT {
    private static final int ROUNDS = Integer.getInteger("lockstep.rounds", Effort.of(2, 50));
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final int PATHS_EACH = 40;

    private final List<Disk> disks = new ArrayList<>();
    private final Map<String, Integer> synced = new ConcurrentHashMap<>();
    private final Set<String> unjudged = ConcurrentHashMap.newKeySet();
    private final Set<String> everTorn = new HashSet<>();
    private final Set<Node> powerless = ConcurrentHashMap.newKeySet();
    private Path home;
    private LocalCluster cluster;
    private int boots;

    private void found(boolean isFolderAlone) throws Exception {
        Assumptions.assumeTrue(Disk.isPossible(), "no loop mounts for this user on this system");
        home = Files.createTempDirectory("lockstep-power");
        List<Path> homes = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            Path around = isFolderAlone ? Files.createDirectory(home.resolve("home" + number)) : home;
            // The size of the disk depends on the number of rounds, because each round adds to the history.
            Disk disk = Disk.ext4(around, "node" + number, 256 + 50 * ROUNDS);
            disks.add(disk);
            homes.add(isFolderAlone ? around : disk.root());
        }
        cluster = LocalCluster.onHomes(homes);
        boot(cluster.nodes());
        cluster.startAll();
    }

    @AfterEach
    void close() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
        for (Disk disk : disks) {
            disk.close();
        }
        if (home != null) {
            Shell.in(home, "rm -rf '" + home + "'");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void powerLossNeitherLosesAcknowledgedFilesNorSpreadsDamagedFiles(boolean isFolderAlone) throws Exception {
        found(isFolderAlone);
        Random random = new Random(4);
        for (int round = 0; round < ROUNDS; round++) {
            List<Node> victims = cluster.nodes().subList(0, List.of(3, 1, 2).get(round % 3));
            writeUntilPowerIsLost(random, round, victims);
            if (victims.size() != 1 || UniqueMounts.of(home) == 0) {
                boot(victims);
            }
            try {
                cluster.startAll();
                cluster.awaitSame(SOON);
                assertNothingLost("round " + round + ", " + victims.size() + " nodes");
            } catch (AssertionError | ConditionTimeoutException failed) {
                System.err.println(cluster.report());
                throw failed;
            }
        }
    }

    private void writeUntilPowerIsLost(Random random, int round, List<Node> victims) throws Exception {
        int beats = 150 + random.nextInt(250);
        int[] sizes = {300, 1000, 5000, 30_000, 60_000, 200_000};
        List<Rhythm> writers = new ArrayList<>();
        for (Node node : cluster.nodes()) {
            Random own = new Random(random.nextLong());
            writers.add(Rhythm.start(
                    Duration.ofMillis(15),
                    beats,
                    beat -> write(node, own.nextInt(PATHS_EACH), round * 10_000 + beat, sizes[own.nextInt(6)])));
        }
        writers.getFirst().join();
        for (Node victim : victims) {
            victim.stop();
        }
        powerless.addAll(victims);
        for (Node victim : victims) {
            disk(victim).losePower();
        }
        for (Node victim : victims) {
            victim.kill9();
        }
        for (Rhythm writer : writers) {
            writer.close();
        }
        for (Node victim : victims) {
            disk(victim).remountAfterPowerLoss();
        }
        powerless.clear();
    }

    private Disk disk(Node node) {
        return disks.get(cluster.nodes().indexOf(node));
    }

    /// Writes and syncs one file. Each path is written on only one node.
    private void write(Node node, int number, int sequence, int length) {
        String path = node.id() + "-" + number;
        unjudged.add(path);
        byte[] version = new SelfDescribing(node.id(), sequence, length).bytes();
        try (FileChannel out = FileChannel.open(
                node.folder().resolve(path),
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.TRUNCATE_EXISTING)) {
            for (ByteBuffer rest = ByteBuffer.wrap(version); rest.hasRemaining(); ) {
                out.write(rest);
            }
            out.force(true);
            // While the file system is shutting down, fsync may report success for data that the kernel has
            // dropped.
            if (!powerless.contains(node)) {
                synced.put(path, sequence);
                unjudged.remove(path);
            }
        } catch (IOException powerIsLost) {
            // The content of the file is now unknown, so the path remains excluded from the checks.
            return;
        }
    }

    private void boot(List<Node> nodes) {
        boots++;
        nodes.forEach(node -> node.startWith(List.of("-Dlockstep.bootId=boot" + boots)));
    }

    /// Asserts that every fsynced version still exists. If a version was not yet committed when the power failed,
    /// it may survive as a conflict copy, or as a reverted (`undone`) version in the history.
    private void assertNothingLost(String when) throws IOException, InterruptedException {
        Set<String> torn = Set.copyOf(unjudged);
        everTorn.addAll(torn);
        for (Node node : cluster.nodes()) {
            List<String> wrong = new ArrayList<>();
            Set<String> standing = new HashSet<>();
            try (DirectoryStream<Path> files = Files.newDirectoryStream(node.folder(), Files::isRegularFile)) {
                for (Path file : files) {
                    Optional<SelfDescribing> version = SelfDescribing.of(Files.readAllBytes(file));
                    version.ifPresent(whole -> standing.add(whole.writer() + " " + whole.sequence()));
                    String name = file.getFileName().toString();
                    boolean isOfKnownFile = cluster.nodes().stream().anyMatch(one -> name.startsWith(one.id()))
                            && torn.stream().noneMatch(one -> name.equals(one) || name.startsWith(one + " "));
                    if (version.isEmpty() && isOfKnownFile && !isLeftByItsWriter(node, file)) {
                        wrong.add("nobody wrote the " + Files.size(file) + " bytes in " + name + ": "
                                + node.httpApi().history(name));
                    }
                }
            }
            for (Map.Entry<String, Integer> one : synced.entrySet()) {
                String path = one.getKey();
                if (!torn.contains(path)
                        && !standing.contains(path.substring(0, path.indexOf('-')) + " " + one.getValue())) {
                    Await.until(
                            node.id() + " has sequence " + one.getValue() + " in the log of " + path + " after " + when,
                            SOON,
                            () -> isUndone(node, path, one.getValue()));
                }
            }
            assertThat(wrong).as("on %s after %s", node.id(), when).isEmpty();
        }
    }

    private static boolean isUndone(Node node, String path, int sequence) throws IOException, InterruptedException {
        for (JsonNode line : node.httpApi().history(path).get("revisions")) {
            if (line.get("what").asString().equals("undone")) {
                byte[] kept = node.httpApi()
                        .bytes("/v1/files/" + path + "?revision="
                                + line.get("revision").asString())
                        .body();
                if (SelfDescribing.of(kept)
                        .filter(version -> version.sequence() == sequence)
                        .isPresent()) {
                    return true;
                }
            }
        }
        return false;
    }

    /// Returns whether an incomplete file was committed by the node on which a program wrote the file. No other
    /// node may commit an incomplete file. The writing node may have read the file just after the program
    /// truncated it, or after an earlier power loss damaged it. After a power loss, the nodes restore the
    /// committed revision even if that revision is incomplete.
    private boolean isLeftByItsWriter(Node node, Path file) throws IOException, InterruptedException {
        String name = file.getFileName().toString();
        if (name.contains(" ") || (Files.size(file) > 0 && !everTorn.contains(name))) {
            return false;
        }
        // The newest record may be that of the complete version, which the repair has reverted.
        JsonNode current = node.httpApi()
                .history(name)
                .get("revisions")
                .valueStream()
                .filter(line -> line.get("current").asBoolean())
                .findFirst()
                .orElseThrow();
        return name.startsWith(current.get("node").asString() + "-")
                && current.get("digest").asString().endsWith(Sha256.of(file));
    }
}
