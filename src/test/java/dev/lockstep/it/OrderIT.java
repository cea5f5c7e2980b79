package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// Tests that the changes of one server appear on the other servers in the order in which they were completed.
final class OrderIT {
    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.inThisJvm();

    private static final Duration SOON = Duration.ofMinutes(2);
    private static final int FILES = 1000;
    private static final int RELEASE_FILES = 60;

    @Test
    void fileWrittenAfterABulkCopyArrivesLast() throws Exception {
        Area area = SHARED.area();
        Path source = SHARED.cluster().home().resolve("source");
        for (int i = 0; i < FILES; i++) {
            Path directory = Files.createDirectories(source.resolve("d" + i / 100));
            Files.write(directory.resolve("f" + i), new SelfDescribing("n1", i, i % 50 == 0 ? 200_000 : 900).bytes());
        }
        for (int round = 0; round < Effort.of(2, 20); round++) {
            String copy = "copy" + round;
            Shell.in(area.on(1), "cp -r %s %s; touch %2$s/DONE".formatted(source, copy));
            Path there = area.on(2 + round % 2).resolve(copy);
            Await.until("the mark is there", SOON, () -> Files.exists(there.resolve("DONE")));
            assertThat(files(there)).isEqualTo(FILES + 1);
        }
    }

    /// The video segment is large and needs a separate transfer, while the small playlist is included in the Raft
    /// log.
    @Test
    void playlistArrivesAfterItsVideoSegment() throws Exception {
        Area area = SHARED.area();
        for (int i = 0; i < 10; i++) {
            area.write(SHARED.cluster().node(1), i + ".ts", new SelfDescribing("n1", i, 2_000_000).bytes());
            area.write(SHARED.cluster().node(1), i + ".m3u8", i + ".ts");
            Path playlist = area.on(3).resolve(i + ".m3u8");
            Await.until("the playlist is there", SOON, () -> Files.exists(playlist));
            assertThat(area.on(3).resolve(i + ".ts")).hasSize(2_000_000);
        }
    }

    /// The test deploys releases of an application in quick succession. Every second deployment also deletes the
    /// previous release immediately.
    @Test
    void otherServersNeverSeeAPartiallyDeployedApplication() throws Exception {
        Area area = SHARED.area();
        int releases = Integer.getInteger("lockstep.rounds", Effort.of(10, 40));
        Queue<Path> missed = new ConcurrentLinkedQueue<>();
        Set<Path> targets = ConcurrentHashMap.newKeySet();
        Path link = area.on(2).resolve("current");
        try (Rhythm _ =
                Rhythm.start(Duration.ofMillis(1), Integer.MAX_VALUE, _ -> readRelease(link, targets, missed))) {
            for (int release = 1; release <= releases; release++) {
                Shell.in(area.on(1), """
                    mkdir r%1$d; for i in $(seq %2$d); do echo %1$d > r%1$d/f$i; done
                    ln -s r%1$d next; mv -T next current; rm -rf r%3$d""".formatted(release, RELEASE_FILES, release % 2 == 0 ? release - 1 : 0));
                Path target = Path.of("r" + release);
                if (release % 5 == 0) {
                    Await.until("the reader has " + target, SOON, () -> targets.contains(target));
                }
            }
        }
        assertThat(missed).isEmpty();
    }

    private static void readRelease(Path link, Set<Path> targets, Queue<Path> missed) throws IOException {
        if (!Files.isSymbolicLink(link)) {
            return;
        }
        Path target = Files.readSymbolicLink(link);
        for (int i = RELEASE_FILES; i > 0; i--) {
            Path file = link.resolveSibling(target).resolve("f" + i);
            if (!Files.exists(file) && Files.readSymbolicLink(link).equals(target)) {
                missed.add(file);
            }
        }
        targets.add(target);
    }

    /// Git creates its object files with link(2), and large objects are transferred outside the Raft log.
    @Test
    void replicatedGitRepositoryNeverLacksReferencedObjects() throws Exception {
        Area area = SHARED.area();
        Path work = Files.createDirectory(SHARED.cluster().home().resolve("work"));
        String git = "git -c user.name=test -c user.email=test@example.org ";
        Path origin = area.on(1).resolve("app.git");
        Path copy = area.on(3).resolve("app.git");
        Shell.in(work, "git init -q -b main . && git init -q --bare -b main " + origin);
        for (int round = 0; round < Effort.of(3, 10); round++) {
            Files.write(work.resolve("picture"), new SelfDescribing("n1", round, 3_000_000).bytes());
            Shell.in(
                    work,
                    "head -c 2000000 /dev/urandom > noise && git add . && %s commit -qm %d && git push -q %s main"
                            .formatted(git, round, origin));
            String head = Shell.in(work, "git rev-parse HEAD").strip();
            Path branch = copy.resolve("refs/heads/main");
            Await.until(
                    "the branch is there",
                    SOON,
                    () -> Files.exists(branch)
                            && Files.readString(branch).strip().equals(head));
            Shell.in(copy, "git rev-list --objects main > /dev/null && git cat-file -e main:noise");
        }
        String last = Shell.in(work, "git rev-parse HEAD").strip();
        Path loose = copy.resolve("objects").resolve(last.substring(0, 2)).resolve(last.substring(2));
        Shell.in(origin, "git gc -q");
        Await.until("the loose commit is gone", SOON, () -> !Files.exists(loose));
        assertThat(Shell.in(copy, "git cat-file -t " + last)).isEqualToIgnoringWhitespace("commit");
    }

    @Test
    void openFileInAGitDirectoryDelaysReplicationOnlyInThatDirectory() throws Exception {
        Area area = SHARED.area();
        LocalCluster cluster = SHARED.cluster();
        Files.createDirectories(area.on(1).resolve("app/.git"));
        Files.createDirectories(area.on(1).resolve("app/.git/old"));
        area.write(cluster.node(1), "app/.git/old/ref", "ref");
        area.awaitContent("app/.git/old/ref", "ref");
        area.write(cluster.node(1), "app/.git/index", "old");
        area.awaitContent("app/.git/index", "old");
        try (AutoCloseable _ = keepOpen(area.on(2).resolve("app/.git/index"), "")) {
            area.write(cluster.node(1), "app/.git/index", "new");
            area.write(cluster.node(1), "app/.git/later", "later");
            area.write(cluster.node(1), "app/main.c", "elsewhere");
            area.awaitContent("app/main.c", "elsewhere");
            area.awaitContent(cluster.node(3), "app/.git/later", "later");
            Await.untilAsserted(
                    "both files are listed",
                    SOON,
                    () -> assertThat(
                                    cluster.node(2).status().path("unplaceable").toString())
                            .contains("it waits for " + area.name() + "/app/.git/index, which cannot be placed"));

            assertThat(area.on(2).resolve("app/.git/later")).doesNotExist();
            assertThat(status(area, "app/.git/index"))
                    .contains("node1: there.", "node3: there.")
                    .contains(
                            "node2: not placed: it cannot be written: a program has it open for writing, in sh (pid ");
            assertThat(status(area, "app"))
                    .contains("node2: not placed: it contains " + area.name()
                            + "/app/.git/index, which cannot be written");

            Files.move(area.on(1).resolve("app/.git/old"), area.on(1).resolve("app/.git/new"));
            Await.untilAsserted(
                    "the rename is blocked",
                    SOON,
                    () -> assertThat(status(area, "app/.git/new/ref"))
                            .contains("node2: not placed: it is in the directory " + area.name()
                                    + "/app/.git/new, which"));
        }
        area.awaitContent("app/.git/later", "later");
        Await.untilAsserted(
                "the directory has arrived",
                SOON,
                () -> assertThat(status(area, "app")).contains("node1: there.", "node2: there."));
    }

    @Test
    void statusNamesTheProgramThatIsStillWritingAFile() throws Exception {
        Area area = SHARED.area();
        try (AutoCloseable _ = keepOpen(area.on(3).resolve("upload"), "a part")) {
            assertThat(status(area, "upload"))
                    .contains("node3: not committed: it is still open for writing, in sh (pid ")
                    .contains("node1: not there: the change on node3 is not committed.");
        }
    }

    /// Starts a separate process that appends a text to the file and keeps the file open. The test cannot open
    /// the file itself, because the nodes run in the test's JVM and never report their own process as a writer.
    private static AutoCloseable keepOpen(Path file, String text) throws IOException {
        Process shell = new ProcessBuilder(
                        "sh", "-c", "exec 3>>\"$0\"; printf %s \"$1\" >&3; echo; read -r _", file.toString(), text)
                .start();
        assertThat(shell.getInputStream().read()).isEqualTo('\n');
        return () -> shell.destroyForcibly().waitFor();
    }

    private static String status(Area area, String path) throws Exception {
        LocalCluster cluster = SHARED.cluster();
        Shell.Ended ended = Launch.command(
                cluster.home(),
                "status",
                area.name() + "/" + path,
                "--api",
                cluster.node(1).http());
        assertThat(ended.code()).as(ended.output()).isZero();
        return ended.output();
    }

    private static long files(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.filter(Files::isRegularFile).count();
        }
    }
}
