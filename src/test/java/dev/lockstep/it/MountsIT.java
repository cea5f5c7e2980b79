package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Folders that are file systems of their own, while the state directories are on the one around them.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // each test founds the cluster that it needs
final class MountsIT {
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final Path HERE = Path.of("/");

    private final List<Path> mounted = new ArrayList<>();
    private Path home;
    private LocalCluster cluster;

    @BeforeEach
    void makeHome() throws Exception {
        home = Files.createTempDirectory("lockstep-mounts").toRealPath();
    }

    @AfterEach
    void close() throws Exception {
        if (cluster != null) {
            for (Node node : cluster.nodes()) {
                node.kill9();
            }
        }
        for (Path mount : mounted.reversed()) {
            Shell.run(HERE, List.of("umount", "-l", mount.toString()), SOON);
        }
        if (cluster != null) {
            cluster.close();
        }
        Shell.in(HERE, "chmod -R u+w '" + home + "' && rm -rf '" + home + "'");
    }

    @Test
    void clusterOnTmpfs() throws Exception {
        clusterOn("mount -t tmpfs -o size=200m tmpfs .");
        assertThat(cluster.node(1).folder().resolve(".lockstep/marker")).doesNotExist();
    }

    /// It has no extended attributes.
    @Test
    void clusterOnRamfs() throws Exception {
        clusterOn("mount -t ramfs ramfs .");
        assertThat(cluster.node(1).folder().resolve(".lockstep/marker")).isRegularFile();
    }

    @ParameterizedTest
    @ValueSource(strings = {"mkfs.ext4 -q", "mkfs.xfs -q", "mkfs.btrfs -q"})
    void clusterOnDisks(String maker) throws Exception {
        boolean isThere = Shell.run(HERE, List.of("sh", "-c", "command -v " + maker), SOON)
                        .code()
                == 0;
        Assumptions.assumeTrue(isThere, "no " + maker);
        clusterOn("truncate -s 400M ../image && " + maker + " ../image && mount -o loop ../image .");
    }

    /// As in a container: some of the files come from a lower layer.
    @Test
    void clusterOnOverlay() throws Exception {
        clusterOn("mkdir -p ../lower/below/deep ../upper ../work"
                + " && echo lower > ../lower/below/file && echo lower > ../lower/below/deep/file"
                + " && mount -t overlay -o lowerdir=../lower,upperdir=../upper,workdir=../work overlay .");
        Node first = cluster.node(1);
        Files.writeString(first.folder().resolve("below/file"), "changed");
        Shell.in(first.folder(), "chmod 700 below/deep && mv below/deep below/moved && echo more >> below/moved/file");
        cluster.awaitSame(SOON);
        Shell.in(cluster.node(2).folder(), "mv below above && echo more >> above/moved/file");
        cluster.awaitSame(SOON);
        assertThat(first.folder().resolve("above/moved/file")).hasContent("lower\nmore\nmore");
    }

    /// @param mounting mounts a file system at the directory that it is run in
    private void clusterOn(String mounting) throws Exception {
        List<Path> homes = new ArrayList<>();
        for (int number = 1; number <= 3; number++) {
            Path own = Files.createDirectory(home.resolve("home" + number));
            Path folder = Files.createDirectory(own.resolve("node" + number));
            Shell.Ended ended = Shell.run(folder, List.of("sh", "-euc", mounting), SOON);
            Assumptions.assumeTrue(ended.code() == 0, () -> "cannot be mounted here: " + ended.output());
            mounted.add(folder);
            homes.add(own);
        }
        cluster = LocalCluster.onHomes(homes);
        try {
            cluster.startAll();
            Area area = Area.open(cluster, "area");
            filesAreKeptTheSame(area);
            killedNodeGoesOnWithAConflict(area);
            unmountedFolderDeletesNothing(area);
            emptiedFolderGoesOn(area);
        } catch (AssertionError | RuntimeException failed) {
            System.err.println(cluster.report());
            throw failed;
        }
    }

    private void filesAreKeptTheSame(Area area) throws Exception {
        for (Node node : cluster.nodes()) {
            area.write(node, "edited-" + node.id(), "first");
            area.write(node, "moved-" + node.id(), "moved");
            area.write(node, "deleted-" + node.id(), "deleted");
            area.write(node, "large-" + node.id(), new SelfDescribing(node.id(), 1, 5_000_000).bytes());
        }
        area.awaitSameAndKept(SOON);
        for (Node node : cluster.nodes()) {
            String other = cluster.node(1 + cluster.nodes().indexOf(node) % 3).id();
            area.write(node, "edited-" + other, "second");
            area.move(node, "moved-" + other, "there-" + other);
            area.delete(node, "deleted-" + other);
            area.write(node, "large-" + other, new SelfDescribing(node.id(), 2, 5_000_000).bytes());
        }
        area.awaitSameAndKept(SOON);
        for (Node node : cluster.nodes()) {
            assertThat(node.folder().resolve(".lockstep/history")).isNotEmptyDirectory();
            assertThat(node.state().resolve("raft")).isNotEmptyDirectory();
            assertThat(node.state().resolve("staged")).doesNotExist();
        }
    }

    private void killedNodeGoesOnWithAConflict(Area area) throws Exception {
        Node victim = cluster.node(2);
        area.write(victim, "both", "base");
        area.awaitSameAndKept(SOON);
        victim.kill9();
        area.write(cluster.node(1), "both", "while it was down");
        area.awaitContent(cluster.node(3), "both", "while it was down");
        area.writeUnseen(victim, "both", "in the dead folder");
        cluster.startAll();
        area.awaitSameAndKept(SOON);
        assertThat(area.files(victim).keySet()).anyMatch(path -> path.contains("conflict"));
    }

    private void unmountedFolderDeletesNothing(Area area) throws Exception {
        Node victim = cluster.node(3);
        Path aside = Files.createDirectory(home.resolve("aside"));
        Shell.in(HERE, "mount --bind '%s' '%s'".formatted(victim.folder(), aside));
        mounted.add(aside);
        Shell.in(HERE, "umount -l '" + victim.folder() + "'");
        Await.untilAsserted("deletions are halted", SOON, () -> {
            victim.face().scan(Duration.ofSeconds(10));
            assertThat(victim.status().get("deletionsHalted").asString("")).contains("not in its place");
        });
        area.write(cluster.node(1), "meanwhile", "written without the folder");
        area.awaitContent(cluster.node(2), "meanwhile", "written without the folder");
        assertThat(victim.folder()).isEmptyDirectory();
        Shell.in(HERE, "mount --bind '%s' '%s'".formatted(aside, victim.folder()));
        area.awaitSameAndKept(SOON);
        assertThat(victim.status().get("deletionsHalted").isNull()).isTrue();
    }

    /// The staged and historic files go with all others.
    private void emptiedFolderGoesOn(Area area) throws Exception {
        Node victim = cluster.node(1);
        Shell.in(victim.folder(), "rm -rf .lockstep " + area.name());
        Await.until(
                "the directories are back",
                SOON,
                () -> Files.exists(victim.folder().resolve(".lockstep/history")));
        cluster.awaitSame(SOON);
        for (Node node : cluster.nodes()) {
            assertThat(area.on(node)).doesNotExist();
            Files.write(node.folder().resolve("after-" + node.id()), new SelfDescribing(node.id(), 3, 100_000).bytes());
        }
        cluster.awaitSame(SOON);
        assertThat(victim.face().restore(area.name() + "/edited-node1").statusCode())
                .isEqualTo(200);
        cluster.awaitSame(SOON);
        assertThat(area.on(victim).resolve("edited-node1")).hasContent("second");
    }

    /// On one server the photos are on a disk of their own, which is not always there.
    @Test
    void directoryOnADiskOfItsOwn() throws Exception {
        Path image = photosOnADisk();
        Node first = cluster.node(1);
        Node second = cluster.node(2);
        Shell.in(first.folder(), "echo beside > beside; for i in $(seq 9); do echo photo $i > photos/p$i; done");
        cluster.startAll();
        awaitSamePhotos("photos/p9");

        Shell.in(
                second.folder(),
                "echo new > photos/new; echo edited > photos/p1; rm photos/p2; mv photos/p3 out; mv beside photos/in");
        awaitSamePhotos("photos/in");
        assertThat(first.folder().resolve("out")).hasContent("photo 3");
        assertThat(first.folder().resolve("photos/p1")).hasContent("edited");

        first.term();
        Shell.in(HERE, "umount '" + first.folder() + "/photos'");
        cluster.startAll();
        awaitHalt(first);
        Files.writeString(second.folder().resolve("photos/late"), "late");
        Await.until(
                "the file waits for its disk",
                SOON,
                () -> first.status().get("unplaceable").toString().contains("the disk of photos is not mounted"));
        assertThat(first.folder().resolve("photos")).isEmptyDirectory();

        // Another disk takes the number that this one had.
        Path other = Files.createDirectory(home.resolve("other"));
        Shell.in(home, "cp '" + image + "' other.image && mount -o loop other.image other");
        mounted.add(other);
        mountPhotos(image);
        awaitSamePhotos("photos/late");
        assertThat(files(second).lines()).hasSize(11).noneMatch(line -> line.contains("conflict"));

        Shell.in(HERE, "umount -l '" + first.folder() + "/photos'");
        awaitHalt(first);
        assertThat(files(second).lines()).hasSize(11);
        first.face().post("/v1/deletions/resume", "{}", SOON);
        Await.until("the photos are deleted", SOON, () -> files(second).lines().count() == 1);
    }

    /// Whatever was on its way to the disk, or from it, is there afterwards.
    @Test
    void killsBetweenFolderAndDiskLoseNothing() throws Exception {
        photosOnADisk();
        Node first = cluster.node(1);
        Node second = cluster.node(2);
        Shell.in(first.folder(), "for i in $(seq 9); do echo photo $i > photos/p$i; done");
        cluster.startAll();
        awaitSamePhotos("photos/p9");
        int round = 0;
        for (String place : List.of("staging.named", "placing.exchanged", "placing.recorded", "placing.removed")) {
            round++;
            first.term();
            first.startWith(List.of("-Dlockstep.failpoints=" + place + "=panic"));
            cluster.startAll();
            Shell.in(
                    second.folder(),
                    "echo edit %d > photos/p%d; mv photos/p%d p%d".formatted(round, round, round + 4, round));
            Await.until("the node has died at " + place, SOON, () -> !first.isAlive());
            first.startWith(List.of());
            cluster.startAll();
            awaitSamePhotos("photos/p" + round);
            assertThat(first.folder().resolve("photos/p" + round)).hasContent("edit " + round);
            assertThat(first.folder().resolve("p" + round)).hasContent("photo " + (round + 4));
        }
        assertThat(files(second).lines()).hasSize(9);
    }

    private Path photosOnADisk() throws Exception {
        Assumptions.assumeTrue(Disk.isPossible(), "no disk can be mounted here");
        cluster = LocalCluster.planned(2);
        Files.createDirectory(cluster.node(1).folder().resolve("photos"));
        Path image = home.resolve("photos.image");
        Shell.in(home, "truncate -s 32M photos.image && mkfs.ext4 -q -F photos.image");
        mountPhotos(image);
        return image;
    }

    private void mountPhotos(Path image) throws Exception {
        Path photos = cluster.node(1).folder().resolve("photos");
        Shell.in(HERE, "mount -o loop '" + image + "' '" + photos + "'");
        mounted.add(photos);
    }

    private static void awaitHalt(Node node) {
        Await.untilAsserted(
                "deletions are halted",
                SOON,
                () -> assertThat(node.status().get("deletionsHalted").asString(""))
                        .startsWith("the disk of photos is not mounted"));
    }

    /// Names and digests, without what is kept on the disk for Lockstep.
    private static String files(Node node) throws Exception {
        return Shell.in(
                node.folder(),
                "find . -name .lockstep -prune -o -name lost+found -prune -o -type f -exec sha256sum {} + | sort -k 2");
    }

    private void awaitSamePhotos(String last) {
        Await.untilAsserted("the photos are the same", SOON, () -> {
            assertThat(cluster.node(1).face().sync(true, Duration.ofSeconds(10)).statusCode())
                    .isEqualTo(200);
            assertThat(files(cluster.node(1))).isEqualTo(files(cluster.node(2))).contains(last);
        });
    }

    /// The node runs as a user who may not write beside the folder.
    @Test
    void folderBelowAReadOnlyDirectory() throws Exception {
        cluster = LocalCluster.onHomes(List.of(Files.createDirectory(home.resolve("parent"))));
        Node node = cluster.node(1);
        Path states = Files.createDirectory(home.resolve("states"));
        List<String> user = new ArrayList<>(List.of("env", "XDG_STATE_HOME=" + states));
        if (Shell.in(HERE, "id -u").strip().equals("0")) {
            Shell.in(home, "chmod 755 . && chown 65534 parent/node1 states");
            user.addAll(0, List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"));
        }
        Shell.in(home, "chmod 555 parent");
        node.writeTo(home);
        Path state = states.resolve("lockstep/node1");
        for (String mode : List.of("555", "777")) {
            Shell.in(home, "chmod " + mode + " parent");
            node.startUnder(user);
            cluster.awaitReady();
            Files.writeString(node.folder().resolve("under-" + mode), "content");
            cluster.awaitSame(SOON);
            assertThat(node.logTail()).contains("state " + state + ",");
            assertThat(state.resolve("history")).isDirectory();
            assertThat(home.resolve("parent/.lockstep")).doesNotExist();
            node.kill9();
        }
    }

    /// What an administrator is told when a folder has been given a disk of its own.
    @Test
    void folderThatMovesToAnotherFileSystemTakesItsHistoryAlong() throws Exception {
        cluster = LocalCluster.onHomes(List.of(Files.createDirectory(home.resolve("home1"))));
        Node node = cluster.node(1);
        cluster.startAll();
        Path file = node.folder().resolve("file");
        Files.writeString(file, "first");
        cluster.awaitSame(SOON);
        Files.writeString(file, "second");
        cluster.awaitSame(SOON);
        node.term();
        Path disk = Files.createDirectory(home.resolve("disk"));
        Shell.Ended ended = Shell.run(disk, List.of("mount", "-t", "tmpfs", "tmpfs", disk.toString()), SOON);
        Assumptions.assumeTrue(ended.code() == 0, () -> "cannot be mounted here: " + ended.output());
        mounted.add(disk);
        Shell.in(disk, "cp -a '%s/.' . && mount --bind . '%s'".formatted(node.folder(), node.folder()));
        mounted.add(node.folder());
        node.start();
        String refusal = node.awaitEnd().output();
        assertThat(refusal).contains("was moved to another file system");
        Shell.in(
                home,
                refusal.substring(refusal.indexOf("rm -f /"))
                        .lines()
                        .findFirst()
                        .orElseThrow());
        cluster.startAll();
        cluster.awaitSame(SOON);
        assertThat(file).hasContent("second");
        assertThat(node.face().restore("file").statusCode()).isEqualTo(200);
        Await.until(
                "the first revision is back", SOON, () -> Files.readString(file).equals("first"));
    }
}
