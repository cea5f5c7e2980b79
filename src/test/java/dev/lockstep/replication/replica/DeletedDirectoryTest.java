package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what happens locally when another node deletes a directory with many files.
final class DeletedDirectoryTest {
    private static final int FILES = 64;

    @TempDir
    Path home;

    private SoloFolder solo;
    private Path directory;
    private int renames;
    private Runnable afterRename = () -> {};

    @BeforeEach
    void fill() throws IOException {
        solo = new SoloFolder(home);
        directory = Files.createDirectory(solo.folder.resolve("d"));
        for (int i = 0; i < FILES; i++) {
            Files.writeString(directory.resolve("f" + i), "text " + i);
        }
        Files.writeString(solo.folder.resolve(".lockstepignore"), "*.log\n");
        solo.start();
        FailPoint.observe(point -> {
            if (point == FailPoint.PLACING_TREE) {
                renames++;
                afterRename.run();
            }
        });
    }

    @AfterEach
    void close() throws Exception {
        FailPoint.observe(null);
        solo.close();
    }

    private void peerDeletesAll() {
        List<Change> changes = new ArrayList<>();
        Stream.concat(IntStream.range(0, FILES).mapToObj(i -> "d/f" + i), Stream.of("d"))
                .forEach(path -> {
                    Entry entry = solo.entry(path);
                    changes.add(new Change.Delete(entry.id(), entry.revision(), solo.entryPath(path)));
                });
        solo.peerCommits(changes);
    }

    @Test
    void remoteDirectoryDeletionIsAppliedAtomically() throws IOException {
        afterRename = () -> assertThat(directory).doesNotExist();
        peerDeletesAll();
        solo.awaitSettled();
        assertThat(renames).isOne();
        assertThat(directory).doesNotExist();
        assertThat(solo.names("history"))
                .as("the deleted files are kept in the history")
                .isNotEmpty();
    }

    @Test
    void unscannedNewFileSurvivesIfAnotherNodeDeletesItsDirectory() throws IOException {
        Files.writeString(directory.resolve("new"), "mine");
        peerDeletesAll();
        solo.awaitSettled();
        assertThat(renames).isZero();
        assertThat(solo.files()).containsOnlyKeys(".lockstepignore", "d/new");
    }

    @Test
    void unscannedFileEditSurvivesIfAnotherNodeDeletesTheDirectory() throws IOException {
        Files.writeString(directory.resolve("f7"), "my edit");
        peerDeletesAll();
        solo.awaitSettled();
        assertThat(renames).isZero();
        assertThat(solo.files()).containsOnlyKeys(".lockstepignore", "d/f7").containsEntry("d/f7", "my edit");
    }

    @Test
    void ignoredFileSurvivesTheDeletionOfItsDirectory() throws IOException {
        Files.writeString(directory.resolve("own.log"), "mine");
        solo.awaitSettled();
        peerDeletesAll();
        solo.until(() -> !Files.exists(directory.resolve("f0")));
        assertThat(renames).isZero();
        assertThat(directory.resolve("own.log")).hasContent("mine");
    }

    @Test
    void directoryIsNotRemovedWhileOneOfItsFilesIsOpenForWriting() throws IOException {
        try (var _ = FileChannel.open(directory.resolve("f7"), StandardOpenOption.WRITE)) {
            peerDeletesAll();
            solo.until(() -> solo.files().size() == 2);
            assertThat(renames).isZero();
            assertThat(directory.resolve("f7")).hasContent("text 7");
        }
        solo.awaitSettled();
        assertThat(directory).doesNotExist();
    }

    /// The node removes the directory by renaming it out of the folder. A program that has it as its working
    /// directory can still write to it afterwards.
    @Test
    void deletedDirectoryIsRecreatedIfAProgramConcurrentlyAddsAFile() throws IOException {
        afterRename = () -> {
            try (Stream<Path> paths = Files.walk(solo.state)) {
                Path taken =
                        paths.filter(path -> path.endsWith("f0")).findFirst().orElseThrow();
                Files.writeString(taken.resolveSibling("late"), "mine");
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        };
        peerDeletesAll();
        solo.awaitSettled();
        assertThat(renames).isOne();
        assertThat(solo.files()).containsOnlyKeys(".lockstepignore", "d/late");
        assertThat(solo.entry("d/late").content()).isEqualTo(SoloFolder.file("mine"));
    }
}
