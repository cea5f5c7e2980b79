package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a directory that a user moves out of the folder, and moves back while its deletion is being proposed.
class ReturnedDirectoryTest {

    @TempDir
    Path home;

    private SoloFolder solo;
    private Path directory;
    private CompletableFuture<Void> held;

    @BeforeEach
    void takeOutAndPutBackWithAFile() throws IOException {
        solo = new SoloFolder(home);
        directory = Files.createDirectory(solo.folder.resolve("d"));
        solo.start();
        int proposals = solo.proposals();
        held = solo.holdProposals();
        Path outside = Files.move(directory, home.resolve("outside"));
        solo.replica().hint(new Hint.Dirty(RelativePath.of("d"), Hint.Cause.MOVED_OUT));
        awaitProposals(proposals + 1);
        Files.writeString(outside.resolve("f"), "x");
        Files.move(outside, directory);
        solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("d")));
        Files.writeString(solo.folder.resolve("other"), "x");
        solo.replica().hint(new Hint.Dirty(RelativePath.of("other"), Hint.Cause.CLOSED));
        assertThat(solo.status().pending())
                .as("the deletion of the directory and the two new files are pending")
                .isEqualTo(3);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private void awaitProposals(int count) {
        solo.until(() -> solo.proposals() >= count);
    }

    private long entries() {
        return solo.catalog.read(view -> view.entries());
    }

    @Test
    void directorySurvivesBeingMovedOutAndBack() throws Exception {
        held.complete(null);
        solo.awaitSettled();
        assertThat(solo.files()).containsOnlyKeys("d/f", "other");
        assertThat(entries()).isEqualTo(3);
    }

    @Test
    void directoryCanBeDeletedAfterLeavingAndReenteringTheFolder() throws Exception {
        Files.delete(directory.resolve("f"));
        Files.delete(directory);
        solo.replica().hint(new Hint.Dirty(RelativePath.of("d/f"), Hint.Cause.DELETED));
        solo.replica().hint(new Hint.Dirty(RelativePath.of("d"), Hint.Cause.DELETED));
        held.complete(null);
        solo.awaitSettled();
        assertThat(solo.files()).containsOnlyKeys("other");
        assertThat(entries()).isEqualTo(1);
    }
}
