package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.BeforeRelease;
import dev.lockstep.effort.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Runs one cluster for each type of file system. Each node uses the file system in a different way:
///
/// - The folder of node2 is the root of the tested file system. The state directory of node2 is elsewhere.
/// - The tested file system is mounted at `disk` inside the folder of node3. For some types, the folder and the
///   state directory of node3 are on a second file system of the same type.
/// - On btrfs and XFS, a rename cannot move a file into a subvolume or a quota project directory. The folder of
///   node1 and the directory `part` of node3 are directories of this kind. The test calls them "parts".
@BeforeRelease
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@SuppressWarnings("NullAway.Init") // each test creates its cluster
final class FileSystemsIT {
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final int LARGE_BYTES = Effort.of(1_200_000, 5_000_000);
    private static final Path HERE = Path.of("/");
    private static final String IMAGE = "truncate -s 400M $image && ";
    private static final String LOOP = " $image && mount -o loop $image $point";

    enum FileSystem {
        EXT4("mkfs.ext4", IMAGE + "mkfs.ext4 -q" + LOOP, ""),
        /// The project id and the inherit flag mark a directory as an XFS quota project. XFS then refuses
        /// renames into the directory, even if no quota limit is set.
        XFS("xfs_io", IMAGE + "mkfs.xfs -q" + LOOP, "mkdir $point && xfs_io -c 'chproj 7' -c 'chattr +P' $point"),
        BTRFS("mkfs.btrfs", IMAGE + "mkfs.btrfs -q" + LOOP, "btrfs subvolume create $point"),
        TMPFS("mount", "mount -t tmpfs -o size=200m tmpfs $point", ""),
        /// ramfs does not support extended attributes.
        RAMFS("mount", "mount -t ramfs ramfs $point", ""),
        /// With overlayfs, some files in the folder come from the read-only lower layer, as in a container.
        OVERLAY("mount", """
                mkdir -p $image/lower $image/upper $image/work
                case $point in */node2) for top in sent received; do
                  mkdir -p $image/lower/$top/deep
                  echo lower | tee $image/lower/$top/file > $image/lower/$top/deep/file
                done; esac
                mount -t overlay -o lowerdir=$image/lower,upperdir=$image/upper,workdir=$image/work overlay $point
                """, ""),
        NTFS("ntfs-3g", IMAGE + "mkfs.ntfs -F -Q -q $image && ntfs-3g $image $point", ""),
        /// The script detaches the loop device right after mounting. The kernel defers the detach until the
        /// unmount.
        EXFAT("mount.exfat-fuse", IMAGE + """
                mkfs.exfat $image && device=$(losetup --find --show $image)
                trap 'losetup --detach $device' EXIT
                mount.exfat-fuse $device $point
                """, ""),
        BINDFS("bindfs", "mkdir $image && bindfs $image $point", "");

        private final String program;
        private final String mounting;
        private final String makingPart;

        FileSystem(String program, String mounting, String makingPart) {
            this.program = program;
            this.mounting = mounting;
            this.makingPart = makingPart;
        }

        boolean isFuse() {
            return this == NTFS || this == EXFAT || this == BINDFS;
        }

        boolean hasParts() {
            return !makingPart.isEmpty();
        }

        boolean holdsState() {
            return hasParts() || this == TMPFS;
        }

        /// Returns the numbers of the nodes that the test does not kill.
        int[] neverKilled() {
            return isFuse() ? new int[] {1, 2, 3} : holdsState() ? new int[] {1} : new int[] {1, 3};
        }
    }

    private final List<Path> mounted = new ArrayList<>();
    private Path home;
    private LocalCluster cluster;
    private Node second;

    @AfterEach
    void close() throws Exception {
        if (cluster != null) {
            cluster.close();
        }
        for (Path mount : mounted.reversed()) {
            Shell.run(HERE, List.of("umount", "-l", mount.toString()), SOON);
        }
        if (home != null) {
            Shell.in(HERE, "rm -rf '" + home + "'");
        }
    }

    @ParameterizedTest
    @EnumSource
    void replicationWorksOnEachTypeOfFileSystem(FileSystem kind) throws Exception {
        Assumptions.assumeTrue(Disk.isPossible(), "no loop mounts for this user on this system");
        Shell.Ended found = Shell.run(HERE, List.of("sh", "-c", "command -v " + kind.program), SOON);
        Assumptions.assumeTrue(found.code() == 0, kind.program + " is not installed; .ci/install installs it");
        plan(kind);
        try {
            cluster.startAll();
            changesArriveEverywhere(kind.hasParts() ? List.of(".", "disk", "part") : List.of(".", "disk"));
            if (!kind.isFuse()) {
                nodesSurviveFaults(kind);
            }
        } catch (AssertionError | RuntimeException failed) {
            System.err.println(cluster.report());
            throw failed;
        }
    }

    private void plan(FileSystem kind) throws Exception {
        home = Files.createTempDirectory("lockstep-filesystems").toRealPath();
        List<Path> homes = List.of(home.resolve("1"), home.resolve("2"), home.resolve("3"));
        if (kind.holdsState()) {
            mount(kind, homes.get(2));
        }
        mount(kind, home.resolve("2/node2"));
        mount(kind, home.resolve("3/node3/disk"));
        if (kind.hasParts()) {
            mount(kind, homes.get(0));
            Shell.in(home, "for point in 1/node1 3/node3/part; do " + kind.makingPart + "; done");
        }
        cluster = LocalCluster.onHomes(homes).embedding(kind.neverKilled());
        second = cluster.node(2);
    }

    private void mount(FileSystem kind, Path point) throws Exception {
        Files.createDirectories(point);
        Shell.in(home, "point=%s image=%s/image%d\n%s".formatted(point, home, mounted.size(), kind.mounting));
        mounted.add(point);
    }

    // --- checks for every file system ---

    /// Each node creates, edits, renames and deletes files in each of the directories.
    private void changesArriveEverywhere(List<String> directories) throws Exception {
        awaitFiles(directories, 0);
        onEachNode(directories, """
                echo from $node | tee new$node > gone$node
                mkdir directory$node
                head -c $large /dev/urandom > directory$node/large
                """);
        awaitFiles(directories, 9);
        onEachNode(directories, """
                echo edited by $node >> new$next
                head -c $large /dev/urandom > directory$next/large
                rm gone$next
                """);
        awaitFiles(directories, 6);
        onEachNode(directories, "mv new$next renamed$next; mv directory$next elsewhere$next");
        Shell.in(cluster.node(1).folder(), "mv renamed2 disk/moved; mv disk/renamed2 moved");
        awaitFiles(directories, 6);
        assertThat(Shell.in(cluster.node(1).folder(), "find .")).doesNotContain("conflict");
    }

    private void onEachNode(List<String> directories, String script) throws Exception {
        for (String directory : directories) {
            for (int node = 1; node <= 3; node++) {
                Path there = cluster.node(node).folder().resolve(directory);
                Shell.in(there, "node=%d next=%d large=%d\n%s".formatted(node, node % 3 + 1, LARGE_BYTES, script));
            }
        }
    }

    /// Waits until the folders are identical. Only names and contents are compared, because some of these file
    /// systems do not store permissions.
    private void awaitFiles(List<String> directories, int filesInEach) {
        Path first = cluster.node(1).folder();
        String script = """
                for other in %s %s; do
                  diff --recursive --no-dereference --brief --exclude=.lockstep --exclude=lost+found . $other || true
                done
                find . -regex './\\(.lockstep\\|sent\\|received\\)' -prune -o -type f -print
                """.formatted(second.folder(), cluster.node(3).folder());
        Await.untilAsserted("the folders are the same", SOON, () -> {
            assertThat(directories).allMatch(directory -> Files.isDirectory(first.resolve(directory)));
            assertThat(Shell.in(first, script).lines())
                    .allMatch(line -> line.startsWith("./"))
                    .hasSize(filesInEach * directories.size());
        });
    }

    // --- checks for the kernel's own file systems (not FUSE) ---

    private void nodesSurviveFaults(FileSystem kind) throws Exception {
        Area area = Area.open(cluster, "area");
        filesAreKeptTheSame(area);
        killedNodeGoesOnWithAConflict(area);
        unmountedFolderDeletesNothing(area);
        emptiedFolderGoesOn(area);
        if (kind.holdsState()) {
            killedNodeFindsItsState(Area.open(cluster, "state"));
        }
        Path marker = second.folder().resolve(".lockstep/marker");
        switch (kind) {
            case TMPFS -> assertThat(marker).doesNotExist();
            case RAMFS -> assertThat(marker).isRegularFile();
            case OVERLAY -> {
                lowerFilesAreChanged("sent", second, cluster.node(1));
                lowerFilesAreChanged("received", cluster.node(1), second);
            }
            default -> {}
        }
    }

    private void filesAreKeptTheSame(Area area) throws Exception {
        for (Node node : cluster.nodes()) {
            area.write(node, "edited-" + node.id(), "first");
            area.write(node, "moved-" + node.id(), "moved");
            area.write(node, "deleted-" + node.id(), "deleted");
            area.write(node, "large-" + node.id(), new SelfDescribing(node.id(), 1, LARGE_BYTES).bytes());
        }
        area.awaitSameAndKept(SOON);
        for (Node node : cluster.nodes()) {
            String other = cluster.node(1 + cluster.nodes().indexOf(node) % 3).id();
            area.write(node, "edited-" + other, "second");
            area.move(node, "moved-" + other, "there-" + other);
            area.delete(node, "deleted-" + other);
            area.write(node, "large-" + other, new SelfDescribing(node.id(), 2, LARGE_BYTES).bytes());
        }
        area.awaitSameAndKept(SOON);
        Await.untilAsserted(
                "old versions have left the folder",
                SOON,
                () -> assertThat(second.state().resolve("history")).isNotEmptyDirectory());
        assertThat(second.state().resolve("raft")).isNotEmptyDirectory();
        assertThat(second.state().resolve("staged")).doesNotExist();
    }

    private void killedNodeGoesOnWithAConflict(Area area) throws Exception {
        area.write(second, "both", "base");
        area.awaitSameAndKept(SOON);
        second.kill9();
        area.write(cluster.node(1), "both", "while it was down");
        area.awaitContent(cluster.node(3), "both", "while it was down");
        area.writeUnseen(second, "both", "in the dead folder");
        cluster.startAll();
        area.awaitSameAndKept(SOON);
        assertThat(area.files(second).keySet()).anyMatch(path -> path.contains("conflict"));
    }

    private void unmountedFolderDeletesNothing(Area area) throws Exception {
        Path aside = Files.createDirectory(home.resolve("aside"));
        Shell.in(HERE, "mount --bind '%s' '%s'".formatted(second.folder(), aside));
        mounted.add(aside);
        Shell.in(HERE, "umount -l '" + second.folder() + "'");
        Await.untilAsserted("deletions are halted", SOON, () -> {
            second.httpApi().scan(Duration.ofSeconds(10));
            assertThat(second.status().get("deletionsHalted").asString("")).contains("not in its place");
        });
        area.write(cluster.node(1), "meanwhile", "written without the folder");
        area.awaitContent(cluster.node(3), "meanwhile", "written without the folder");
        assertThat(second.folder()).isEmptyDirectory();
        Shell.in(HERE, "mount --bind '%s' '%s'".formatted(aside, second.folder()));
        area.awaitSameAndKept(SOON);
        assertThat(second.status().get("deletionsHalted").isNull()).isTrue();
    }

    /// Deletes the test's files together with `.lockstep`, which holds the staged files.
    private void emptiedFolderGoesOn(Area area) throws Exception {
        // `rm` may fail, because the node may recreate a subdirectory while `.lockstep` is being removed.
        Shell.in(second.folder(), "rm -rf .lockstep || test -d .lockstep; rm -r " + area.name());
        Await.until(
                "the directories are back",
                SOON,
                () -> Files.exists(second.folder().resolve(".lockstep/history")));
        cluster.awaitSame(SOON);
        for (Node node : cluster.nodes()) {
            assertThat(area.on(node)).doesNotExist();
            Files.write(node.folder().resolve("after-" + node.id()), new SelfDescribing(node.id(), 3, 100_000).bytes());
        }
        cluster.awaitSame(SOON);
        assertThat(second.httpApi().restore(area.name() + "/edited-node1").statusCode())
                .isEqualTo(200);
        cluster.awaitSame(SOON);
        assertThat(area.on(second).resolve("edited-node1")).hasContent("second");
    }

    private void killedNodeFindsItsState(Area area) throws Exception {
        Node victim = cluster.node(3);
        Node other = cluster.node(1);
        for (int i = 0; i < 30; i++) {
            area.write(victim, "mine-" + i, new SelfDescribing("n3", i, 500 + 5_000 * i).bytes());
            area.write(other, "old-" + i % 10, new SelfDescribing("n1", i, 600 + 5_000 * i).bytes());
        }
        area.awaitSameAndKept(SOON);
        area.move(victim, "mine-1", "moved");
        area.delete(other, "old-3");
        area.awaitSameAndKept(SOON);
        victim.kill9();
        area.write(other, "old-4", "while it was down");
        area.write(victim, "mine-2", "in the dead folder");
        cluster.startAll();
        area.awaitSameAndKept(SOON);
    }

    private void lowerFilesAreChanged(String top, Node editing, Node renaming) throws Exception {
        Shell.in(
                editing.folder().resolve(top),
                "printf changed > file; chmod 700 deep; mv deep moved; echo more >> moved/file");
        cluster.awaitSame(SOON);
        Shell.in(renaming.folder(), "mv " + top + " above-" + top + "; echo more >> above-" + top + "/moved/file");
        cluster.awaitSame(SOON);
        assertThat(second.folder().resolve("above-" + top + "/moved/file")).hasContent("lower\nmore\nmore");
    }
}
