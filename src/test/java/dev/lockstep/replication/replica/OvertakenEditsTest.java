package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a local edit that reaches the log after two edits of the same file from another node.
final class OvertakenEditsTest {
    @TempDir
    Path home;

    private SoloFolder solo;

    @BeforeEach
    void start() throws Exception {
        solo = new SoloFolder(home);
        solo.start();
        Files.writeString(solo.folder.resolve("page"), "release 0");
        solo.awaitSettled();
        solo.peerEdits("page", "release 1");
        solo.awaitSettled();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private void edit(String content) throws Exception {
        CompletableFuture<Void> mayCommit = solo.holdProposals();
        int before = solo.proposals();
        Files.writeString(solo.folder.resolve("page"), content);
        var _ = solo.replica().barrier(true);
        solo.until(() -> solo.proposals() > before);
        solo.peerEdits("page", "release 2");
        solo.peerEdits("page", "release 3");
        mayCommit.complete(null);
        solo.awaitSettled();
    }

    @Test
    void delayedEditCausesNoConflictIfAnotherNodeMadeTheSameEdit() throws Exception {
        edit("release 2");
        assertThat(solo.files()).containsOnlyKeys("page").containsValue("release 3");
    }

    @Test
    void restoringOldContentCreatesAConflictCopyIfRemoteEditsCommitFirst() throws Exception {
        edit("release 0");
        assertThat(solo.files()).hasSize(2).containsEntry("page", "release 3").containsValue("release 0");
    }
}
