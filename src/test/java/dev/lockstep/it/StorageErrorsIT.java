package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.benchmark.Goals;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests disks that are full, reject writes or fail. An error in the folder only delays the affected files, and
/// the node retries them automatically. An error in the Raft log makes the node exit, so it keeps a reserve for a
/// full disk. The faulty disk belongs to node2 (the "victim").
@Timeout(value = 20, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // each test passes the disk that it needs to found()
final class StorageErrorsIT {
    private static final Duration SOON = Duration.ofMinutes(2);

    /// A wrapper command that delays each fsync and fdatasync by half a second.
    private static final List<String> SLOW_DISK = List.of(
            "strace",
            "-D",
            "-f",
            "--seccomp-bpf",
            "-qq",
            "-o",
            "/dev/null",
            "-e",
            "inject=fdatasync,fsync:delay_enter=500000");

    private Path home;
    private Disk disk;
    private LocalCluster cluster;
    private Node victim;
    private Node other;
    private Area area;

    @BeforeEach
    void needDisk() throws Exception {
        Assumptions.assumeTrue(Disk.isPossible(), "no loop mounts for this user on this system");
        home = Files.createTempDirectory("lockstep-disk");
    }

    private void found(Disk own) throws Exception {
        found(own, 1, 3);
    }

    /// Starts a cluster with all nodes in the test's JVM. Use this only if the node with the faulty disk does not
    /// exit and needs no resource limits.
    private void foundInThisJvm(Disk own) throws Exception {
        found(own, 1, 2, 3);
    }

    private void found(Disk own, int... embedded) throws Exception {
        disk = own;
        List<Path> homes = new ArrayList<>();
        for (String name : List.of("home1", "home3")) {
            homes.add(Files.createDirectory(home.resolve(name)));
        }
        homes.add(1, disk.root());
        cluster = LocalCluster.onHomes(homes).embedding(embedded);
        cluster.startAll();
        victim = cluster.node(2);
        other = cluster.node(1);
        area = Area.open(cluster, "area");
        for (int i = 0; i < 10; i++) {
            area.write(other, "old-" + i, new SelfDescribing("old", i, 3_000).bytes());
        }
        area.awaitSameAndKept(SOON);
    }

    @AfterEach
    void close() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
        if (disk != null) {
            disk.close();
        }
        if (home != null) {
            Shell.in(home, "rm -rf '" + home + "'");
        }
    }

    /// The folder and the Raft log are on the same disk, which becomes full.
    @Test
    void clusterSurvivesAFullDiskOnOneNode() throws Exception {
        found(Disk.madeBy(home, "small", 256, "mkfs.ext4 -q -F -m 0"));
        fillDisk();
        goesOnWithoutTheVictim(40, 60_000);
        smallEditReachesTheVictim("while it runs");
        Await.until(
                "the others name the disk",
                SOON,
                () -> other.httpApi().get("/v1/cluster").body().contains(disk.root() + " (/dev/loop"));

        victim.kill9();
        victim.writeTo(home);
        fillDisk();
        victim.start();
        smallEditReachesTheVictim("after a start");
        oldFilesAreWhole();

        Files.delete(disk.root().resolve("filler"));
        area.awaitSameAndKept(SOON);
        Await.until(
                "the reserve is back",
                SOON,
                () -> !victim.status().at("/disks/isReserveShort").asBoolean(true));
    }

    /// Takes all free space at once. The command fails, but keeps the blocks that it has got.
    private void fillDisk() throws Exception {
        Shell.run(disk.root(), List.of("fallocate", "--length", "1G", "filler"), SOON);
    }

    private void smallEditReachesTheVictim(String text) throws Exception {
        byte[] content = new SelfDescribing(text.replace(' ', '-'), 1, 3_000).bytes();
        area.write(other, "small", content);
        area.awaitContent(victim, "small", content);
    }

    /// The test writes file versions whose total size is three times the size of the disk.
    @Test
    void oldFileVersionsArePrunedToMakeRoomForNewFiles() throws Exception {
        foundInThisJvm(Disk.ext4(home, "small", 256));
        for (int i = 0; i < 75; i++) {
            byte[] export = new SelfDescribing("export", i, 10_000_000).bytes();
            area.write(other, "export", export);
            area.awaitContent(victim, "export", export);
        }
        area.awaitSameAndKept(SOON);
        assertThat(victim.status().get("unplaceable")).isEmpty();
        assertThat(victim.status().get("historyBytes").asLong()).isPositive();
    }

    @Test
    void fullDiskIsReportedLocallyAndOnOtherNodes() throws Exception {
        foundInThisJvm(Disk.ext4(home, "small", 256));
        long freeBytes = disk.root().toFile().getUsableSpace();
        Path filler = disk.root().resolve("filler");
        Shell.in(disk.root(), "fallocate -l " + (freeBytes - 30_000_000) + " '" + filler + "'");
        byte[] large = new SelfDescribing("large", 1, 50_000_000).bytes();
        area.write(other, "large", large);
        area.awaitContent(cluster.node(3), "large", large);

        Await.until(
                "the full disk is listed",
                SOON,
                () -> victim.status().get("unplaceable").toString().contains("no space left"));
        assertThat(victim.status().get("unplaceable").toString()).contains("no-space");
        assertThat(victim.status().get("unplaceable").toString()).contains("MB more");
        assertThat(disk.root().toFile().getUsableSpace()).isGreaterThan(20_000_000);
        Await.until(
                "the others know",
                SOON,
                () -> other.httpApi().get("/v1/cluster").body().contains("The disk of " + victim.id() + " is full."));
        Files.delete(filler);
        area.awaitSameAndKept(SOON);
        Await.until(
                "nothing is listed",
                SOON,
                () -> victim.status().get("unplaceable").isEmpty());
    }

    @Test
    void failedWriteIsShownInStatusAndRetried() throws Exception {
        found(Disk.ext4(home, "small", 256));
        victim.limitFileSize("9000000");
        area.write(other, "large", new SelfDescribing("large", 1, 10_000_000).bytes());
        Await.until(
                "the error is listed",
                SOON,
                () -> victim.status().get("unplaceable").toString().contains("a write error"));
        byte[] later = new SelfDescribing("later", 1, 3_000).bytes();
        area.write(other, "later", later);
        area.awaitContent(victim, "later", later);

        victim.limitFileSize("unlimited");
        area.awaitSameAndKept(SOON);
    }

    @Test
    void runningOutOfInodesHarmsNoFileAndNoOtherNode() throws Exception {
        found(Disk.madeBy(home, "few", 96, "mkfs.ext4 -q -F -N 700"));
        Path filler = Files.createDirectory(disk.root().resolve("filler"));
        Shell.run(filler, List.of("sh", "-c", "i=0; while : > f$i; do i=$((i+1)); done"), SOON);
        goesOnWithoutTheVictim(40, 3_000);
        oldFilesAreWhole();
        Shell.in(disk.root(), "rm -rf filler");
        area.awaitSameAndKept(SOON);
        assertThat(victim.isAlive()).isTrue();
    }

    @Test
    void clusterSurvivesFileDescriptorExhaustionOnOneNode() throws Exception {
        found(Disk.ext4(home, "plain", 256));
        victim.limitDescriptors(60);
        goesOnWithoutTheVictim(600, 400);
        oldFilesAreWhole();
        if (victim.isAlive()) {
            victim.limitDescriptors(4_096);
        }
        comesBack();
    }

    /// Only the immutable file is delayed, and `status` lists this file. The node updates the file as soon as the
    /// immutable flag is removed.
    @Test
    void unwritableFileDoesNotBlockOtherFiles() throws Exception {
        foundInThisJvm(Disk.ext4(home, "plain", 256));
        Path fixed = area.on(victim).resolve("old-1");
        Shell.in(disk.root(), "chattr +i '" + fixed + "'");
        try {
            area.write(other, "old-1", new SelfDescribing("new", 1, 2_000).bytes());
            area.write(other, "old-2", new SelfDescribing("new", 2, 2_000).bytes());
            area.awaitContent(victim, "old-2", new SelfDescribing("new", 2, 2_000).bytes());
            Await.until(
                    "it is listed",
                    SOON,
                    () -> victim.status().get("unplaceable").toString().contains("old-1"));
            assertThat(SelfDescribing.of(Files.readAllBytes(fixed))).contains(new SelfDescribing("old", 1, 3_000));
        } finally {
            Shell.in(disk.root(), "chattr -i '" + fixed + "'");
        }
        area.awaitSameAndKept(SOON);
        assertThat(victim.status().get("unplaceable").size()).isZero();
    }

    /// A node must not acknowledge a log entry that it could not write. The node exits instead, and the other
    /// nodes continue.
    @Test
    void nodeExitsIfTheRaftLogCannotBeWritten() throws Exception {
        found(Disk.ext4(home, "failing", 256));
        victim.term();
        victim.writeTo(home);
        victim.start();
        cluster.awaitReady();
        disk.losePower();
        try (Rhythm _ = Rhythm.start(
                Duration.ofMillis(100),
                600,
                beat -> Files.write(
                        area.on(other).resolve("during-" + beat % 20), new SelfDescribing("n", beat, 500).bytes()))) {
            Shell.Ended ended = victim.awaitEnd();
            assertThat(ended.code()).isNotZero();
            assertThat(ended.output()).contains("the node cannot continue");
        }
        area.write(other, "after", "written without the failed node");
        area.awaitContent("after", "written without the failed node");
        disk.remountAfterPowerLoss();
        victim.start();
        cluster.awaitReady();
        cluster.awaitSame(SOON);
    }

    /// The holes of a sparse file must not use disk space on any node, including the node where the file was
    /// created.
    @Test
    void sparseFileMayBeLargerThanTheDisk() throws Exception {
        foundInThisJvm(Disk.ext4(home, "small", Effort.of(256, 2048)));
        int megabytes = Effort.of(512, 20 << 10);
        for (Node origin : List.of(other, victim)) {
            String name = "sparse-of-" + origin.id();
            Files.createDirectories(area.on(origin));
            Shell.in(area.on(origin), """
                    truncate -s %dM ../new
                    dd if=/dev/urandom of=../new bs=1M count=1 seek=500 conv=notrunc 2>/dev/null
                    mv ../new %s
                    """.formatted(megabytes, name));
            long begin = System.nanoTime();
            cluster.awaitSame(SOON.multipliedBy(10));
            System.out.println(megabytes + " MiB of holes: " + Duration.ofNanos(System.nanoTime() - begin));
            String look =
                    "stat -c %s " + name + " && dd if=" + name + " bs=1M count=1 skip=500 2>/dev/null | sha256sum";
            String wanted = Shell.in(area.on(origin), look);
            for (Node node : cluster.nodes()) {
                assertThat(Shell.in(area.on(node), look)).as("on %s", node.id()).isEqualTo(wanted);
                assertThat(Long.parseLong(Shell.in(area.on(node), "stat -c %b " + name)
                                        .strip())
                                * 512)
                        .as("bytes of disk on %s", node.id())
                        .isLessThan(8 << 20);
            }
            Shell.in(area.on(origin), "rm " + name);
            area.awaitAbsent(name);
        }
        oldFilesAreWhole();
    }

    /// The two other nodes commit changes without waiting for the node with the slow disk. That node catches up
    /// later. The test also checks that replication is correct when all disks are slow.
    @Test
    void slowFollowerDiskDoesNotDelayOtherNodes() throws Exception {
        foundInThisJvm(Disk.ext4(home, "plain", 256));
        victim.term();
        victim.startUnder(SLOW_DISK);
        cluster.awaitSame(SOON);
        // The restarted node cannot become the leader while the two other nodes are still connected to each
        // other.
        assertThat(cluster.leader()).isNotSameAs(victim);
        long begin = System.nanoTime();
        for (int i = 0; i < 50; i++) {
            byte[] content = new SelfDescribing("fast", i, 1_000).bytes();
            area.write(other, "fast-" + i, content);
            area.awaitContent(cluster.node(3), "fast-" + i, content);
        }
        // If the edits waited for the slow disk, each of the 50 would take at least half a second.
        Goals.report(
                "50 edits beside a follower with a slow disk",
                Duration.ofNanos(System.nanoTime() - begin),
                Duration.ofSeconds(12));
        editsArriveWhileTheDiskIsFrozen();
        area.awaitSameAndKept(SOON);
        for (Node node : List.of(other, cluster.node(3))) {
            node.term();
            node.startUnder(SLOW_DISK);
        }
        area.write(other, "slow", new SelfDescribing("slow", 1, 1_000).bytes());
        cluster.awaitSame(SOON.multipliedBy(3));
        area.awaitContent(victim, "slow", new SelfDescribing("slow", 1, 1_000).bytes());
        oldFilesAreWhole();
    }

    /// No write to a frozen disk returns, so an edit that waited for the victim would never arrive.
    private void editsArriveWhileTheDiskIsFrozen() throws Exception {
        Shell.in(home, "fsfreeze --freeze '" + disk.root() + "'");
        try {
            goesOnWithoutTheVictim(10, 1_000);
        } finally {
            Shell.in(home, "fsfreeze --unfreeze '" + disk.root() + "'");
        }
    }

    /// The file is truncated repeatedly while the node is reading it.
    @Test
    void nodesConvergeEvenIfAFileIsTruncatedWhileBeingRead() throws Exception {
        foundInThisJvm(Disk.ext4(home, "plain", 256));
        byte[] large = new SelfDescribing("n", 1, 8_000_000).bytes();
        for (int round = 0; round < Effort.of(10, 30); round++) {
            Path file = area.on(victim).resolve("cut");
            Files.write(file, large);
            Files.write(file, new byte[0]);
        }
        area.write(victim, "cut", new SelfDescribing("n", 2, 5_000_000).bytes());
        area.awaitSameAndKept(SOON);
    }

    private void goesOnWithoutTheVictim(int files, int length) throws Exception {
        for (int i = 0; i < files; i++) {
            area.write(other, "new-" + i, new SelfDescribing("new", i, length + i).bytes());
        }
        Node third = cluster.node(3);
        for (int i : List.of(0, files / 2, files - 1)) {
            area.awaitContent(third, "new-" + i, new SelfDescribing("new", i, length + i).bytes());
        }
    }

    private void oldFilesAreWhole() throws IOException {
        try (var files = Files.list(area.on(victim))) {
            for (Path file : files.toList()) {
                assertThat(SelfDescribing.of(Files.readAllBytes(file)))
                        .as("%s", file.getFileName())
                        .isPresent();
            }
        }
    }

    /// Waits until the victim has caught up. If the victim has exited, it is restarted with the same command.
    private void comesBack() throws Exception {
        if (!victim.isAlive()) {
            assertThat(victim.awaitEnd().code()).isNotZero();
            victim.start();
        }
        cluster.awaitReady();
        try {
            area.awaitSameAndKept(SOON);
        } catch (AssertionError notAlive) {
            if (victim.isAlive()) {
                throw notAlive;
            }
            assertThat(victim.awaitEnd().code()).isNotZero();
            victim.start();
            cluster.awaitReady();
            area.awaitSameAndKept(SOON);
        }
    }
}
