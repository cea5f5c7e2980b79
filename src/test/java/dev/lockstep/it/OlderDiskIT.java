package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.state.RunRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests a server whose disk was restored to an earlier state, completely or in part. The server must adopt all
/// changes that were committed since then, and must not revert any of them.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class OlderDiskIT {
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final int FILES = 20;

    private LocalCluster cluster;
    private Node older;
    private Path aside;

    @BeforeEach
    void fill() throws Exception {
        cluster = LocalCluster.founded(List.of(), 1, 2);
        older = cluster.node(3);
        aside = Files.createDirectory(cluster.home().resolve("aside"));
        for (int i = 0; i < FILES; i++) {
            write("d" + i % 2 + "/f" + i, "yesterday " + i);
        }
        cluster.awaitSame(SOON);
        older.term();
    }

    @AfterEach
    void close() throws Exception {
        cluster.close();
    }

    /// Restoring the image of a virtual machine rolls back both the folder and the state directory.
    @Test
    void nodeCatchesUpAfterTheWholeDiskIsRolledBack() throws Exception {
        for (Path part : List.of(older.folder(), older.state())) {
            // Move the original directory aside, and let the node continue on a copy. Moving the original back
            // later restores the old inode numbers, too, as a disk image would.
            run("mv", part, aside.resolve(name(part)));
            run("cp", "-a", aside.resolve(name(part)), part);
        }
        today();
        for (Path part : List.of(older.folder(), older.state())) {
            run("rm", "-r", part);
            run("mv", aside.resolve(name(part)), part);
        }
        assertToday();
    }

    /// Restoring a backup of the state directory rolls back the state, but not the folder.
    @Test
    void nodeCatchesUpAfterTheStateDirectoryIsRolledBack() throws Exception {
        run("cp", "-a", older.state(), aside.resolve(name(older.state())));
        today();
        run("rm", "-r", older.state());
        run("mv", aside.resolve(name(older.state())), older.state());
        assertToday();
    }

    private static String name(Path part) {
        return part.toString().replace('/', '-');
    }

    private void today() throws Exception {
        older.start();
        cluster.awaitReady();
        write("d0/f0", "today");
        write("d0/new", "today, too");
        Path folder = cluster.leader().folder();
        Files.delete(folder.resolve("d1/f1"));
        Files.move(folder.resolve("d0/f2"), folder.resolve("d1/moved"));
        cluster.awaitSame(SOON);
        Files.writeString(older.folder().resolve("d0/f4"), "today, here");
        cluster.awaitSame(SOON);
        older.term();
    }

    private void assertToday() throws Exception {
        older.start();
        cluster.awaitReady();
        assertThat(RunRecord.read(older.state()).orElseThrow().isRecovering())
                .as("a kill would now undo the deletions of users")
                .isFalse();
        cluster.awaitSame(SOON);
        write("later", "later");
        cluster.awaitSame(SOON);
        Files.writeString(older.folder().resolve("d0/f6"), "later, here");
        cluster.awaitSame(SOON);
        Path folder = older.folder();
        assertThat(folder.resolve("d0/f0")).hasContent("today");
        assertThat(folder.resolve("d0/f4")).hasContent("today, here");
        assertThat(folder.resolve("d0/f6")).hasContent("later, here");
        assertThat(folder.resolve("d1/moved")).hasContent("yesterday 2");
        try (var d0 = Files.list(folder.resolve("d0"));
                var d1 = Files.list(folder.resolve("d1"))) {
            assertThat(d0.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder("f0", "f4", "f6", "f8", "f10", "f12", "f14", "f16", "f18", "new");
            assertThat(d1.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder("f3", "f5", "f7", "f9", "f11", "f13", "f15", "f17", "f19", "moved");
        }
    }

    private void write(String path, String text) throws IOException, InterruptedException {
        Path file = cluster.leader().folder().resolve(path);
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
    }

    private static void run(Object... command) throws IOException, InterruptedException {
        List<String> words =
                java.util.Arrays.stream(command).map(Object::toString).toList();
        Process process = new ProcessBuilder(words).inheritIO().start();
        assertThat(process.waitFor()).as(String.join(" ", words)).isZero();
    }
}
