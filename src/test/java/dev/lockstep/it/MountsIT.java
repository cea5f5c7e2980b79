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

/// Tests folders that are mount points or contain mount points. The state directory is outside the mounted file
/// system.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // each test creates the cluster that it needs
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
                node.discard();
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

    /// On one server, the directory `photos` is on a separate disk, which is sometimes not mounted.
    @Test
    void directoryOnASeparateDiskIsReplicatedAndSurvivesUnmounts() throws Exception {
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

        // Mount an unrelated disk first, so that the disk for `photos` gets a new device number when it is
        // mounted again.
        Path other = Files.createDirectory(home.resolve("other"));
        Shell.in(home, "cp '" + image + "' other.image && mount -o loop other.image other");
        mounted.add(other);
        mountPhotos(image);
        awaitSamePhotos("photos/late");
        assertThat(files(second).lines()).hasSize(11).noneMatch(line -> line.contains("conflict"));

        Shell.in(HERE, "umount -l '" + first.folder() + "/photos'");
        awaitHalt(first);
        assertThat(files(second).lines()).hasSize(11);
        first.httpApi().post("/v1/deletions/resume", "{}", SOON);
        Await.until("the photos are deleted", SOON, () -> files(second).lines().count() == 1);
    }

    /// The node is killed while files are being moved to or from the separate disk. All files must exist
    /// afterwards.
    @Test
    void crashDuringAMoveBetweenFileSystemsLosesNoFile() throws Exception {
        photosOnADisk();
        Node first = cluster.node(1);
        Node second = cluster.node(2);
        Shell.in(first.folder(), "for i in $(seq 9); do echo photo $i > photos/p$i; done");
        Path triggers = Files.createDirectory(home.resolve("triggers"));
        first.startWith(CrashIT.armed(triggers));
        cluster.startAll();
        awaitSamePhotos("photos/p9");
        int round = 0;
        for (String place : List.of("staging.named", "placing.exchanged", "placing.recorded", "placing.removed")) {
            round++;
            Path trigger = Files.createFile(triggers.resolve(place));
            Shell.in(
                    second.folder(),
                    "echo edit %d > photos/p%d; mv photos/p%d p%d".formatted(round, round, round + 4, round));
            Await.until("the node has died at " + place, SOON, () -> !first.isAlive());
            Files.delete(trigger);
            cluster.startAll();
            awaitSamePhotos("photos/p" + round);
            assertThat(first.folder().resolve("photos/p" + round)).hasContent("edit " + round);
            assertThat(first.folder().resolve("p" + round)).hasContent("photo " + (round + 4));
        }
        assertThat(files(second).lines()).hasSize(9);
    }

    private Path photosOnADisk() throws Exception {
        Assumptions.assumeTrue(Disk.isPossible(), "no disk can be mounted here");
        cluster = LocalCluster.planned(2).embedding(2);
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

    /// Lists the names and digests of the files in the folder, except for `.lockstep` and `lost+found`.
    private static String files(Node node) throws Exception {
        return Shell.in(
                node.folder(),
                "find . -name .lockstep -prune -o -name lost+found -prune -o -type f -exec sha256sum {} + | sort -k 2");
    }

    private void awaitSamePhotos(String last) {
        Await.untilAsserted("the photos are the same", SOON, () -> {
            assertThat(cluster.node(1)
                            .httpApi()
                            .sync(true, Duration.ofSeconds(10))
                            .statusCode())
                    .isEqualTo(200);
            assertThat(files(cluster.node(1))).isEqualTo(files(cluster.node(2))).contains(last);
        });
    }

    /// The node runs as a user who cannot write to the parent directory of the folder.
    @Test
    void stateDirectoryFallsBackToXdgStateHome() throws Exception {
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

    /// After the folder has moved to a separate disk, the node refuses to start and prints a command for the
    /// administrator. The test runs that command.
    @Test
    void versionHistorySurvivesMovingTheFolderToAnotherFileSystem() throws Exception {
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
        assertThat(node.httpApi().restore("file").statusCode()).isEqualTo(200);
        Await.until(
                "the first revision is back", SOON, () -> Files.readString(file).equals("first"));
    }
}
