package dev.lockstep.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Name;
import dev.lockstep.disk.content.Staging;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.io.IOException;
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

    @BeforeEach
    void fill() throws IOException {
        solo = new SoloFolder(home);
        directory = Files.createDirectory(solo.folder.resolve("d"));
        for (int i = 0; i < FILES; i++) {
            Files.writeString(directory.resolve("f" + i), "text " + i);
        }
        Files.writeString(solo.folder.resolve(".lockstepignore"), "*.log\n");
        solo.start();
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
    void filesOfADeletedDirectoryGoToTheHistory() throws IOException {
        peerDeletesAll();
        solo.awaitSettled();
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
        assertThat(solo.files()).containsOnlyKeys(".lockstepignore", "d/new");
    }

    @Test
    void unscannedFileEditSurvivesIfAnotherNodeDeletesTheDirectory() throws IOException {
        Files.writeString(directory.resolve("f7"), "my edit");
        peerDeletesAll();
        solo.awaitSettled();
        assertThat(solo.files()).containsOnlyKeys(".lockstepignore", "d/f7").containsEntry("d/f7", "my edit");
    }

    @Test
    void ignoredFileSurvivesTheDeletionOfItsDirectory() throws IOException {
        Files.writeString(directory.resolve("own.log"), "mine");
        solo.awaitSettled();
        peerDeletesAll();
        solo.until(() -> !Files.exists(directory.resolve("f0")));
        assertThat(directory.resolve("own.log")).hasContent("mine");
    }

    @Test
    void directoryIsNotRemovedWhileOneOfItsFilesIsOpenForWriting() throws IOException {
        try (var _ = FileChannel.open(directory.resolve("f7"), StandardOpenOption.WRITE)) {
            peerDeletesAll();
            solo.until(() -> solo.files().size() == 2);
            assertThat(directory.resolve("f7")).hasContent("text 7");
        }
        solo.awaitSettled();
        assertThat(directory).doesNotExist();
    }

    @Test
    void deletedDirectoryIsRecreatedIfAProgramConcurrentlyAddsAFile() throws IOException {
        FailPoint.observe(point -> {
            if (point == FailPoint.PLACING_DELETED) {
                FailPoint.observe(null);
                assertThat(Io.succeeds(() -> Files.writeString(directory.resolve("late"), "mine")))
                        .isTrue();
            }
        });

        peerDeletesAll();
        solo.awaitSettled();
        assertThat(solo.files()).containsOnlyKeys(".lockstepignore", "d/late");
        assertThat(solo.entry("d/late").content()).isEqualTo(SoloFolder.file("mine"));
    }

    /// Release 1.2 renamed a deleted directory out of the folder, and emptied it there.
    @Test
    void directoryThatAnOlderReleaseWasEmptyingIsRemovedExceptForAnEdit() throws Exception {
        IndexRecord top = requireNonNull(solo.recorded("d"));
        Name outside = Name.of(Staging.TREE + "1-1.1");
        Path tree = Files.move(directory, solo.state.resolve("staged").resolve(outside.toString()));
        solo.replica()
                .paths()
                .trees()
                .index()
                .put(top.intending(top.diskName(), top.attributes()).at(new DiskName(Inode.ASIDE, outside)));
        solo.stop();
        peerDeletesAll();
        Files.delete(tree.resolve("f0"));
        Files.writeString(tree.resolve("f7"), "my edit");

        solo.startAfterKill();

        assertThat(tree).doesNotExist();
        assertThat(solo.files()).containsOnlyKeys(".lockstepignore", "d/f7").containsEntry("d/f7", "my edit");
        assertThat(solo.names("history"))
                .contains(SoloFolder.file("text 8").digest().toString());
    }
}
