package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a log file that a program appends to. The node stops while an edit is in flight to the leader, and the
/// leader commits that edit after the node has restarted.
final class LateOutcomeTest {

    @TempDir
    Path home;

    private SoloFolder solo;
    private Path file;
    private CompletableFuture<Void> earlier;
    private CompletableFuture<Void> later;

    @BeforeEach
    void endWithAnEditOnTheWay() throws Exception {
        solo = new SoloFolder(home);
        file = Files.writeString(solo.folder.resolve("app.log"), "one\n");
        solo.start();
        solo.stop();
        solo.start();
        earlier = solo.holdAllProposals();
        int before = solo.allProposals();
        append("two\n");
        var _ = solo.replica().barrier(true);
        solo.until(() -> solo.allProposals() > before);
        solo.stop();
        later = solo.holdAllProposals();
        append("three\n");
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void inFlightEditCausesNoConflictAfterACleanRestart() throws Exception {
        int before = solo.allProposals();
        solo.launch();
        awaitProposal(before);
        commitEarlier();
        later.complete(null);
        assertNoConflict();
    }

    @Test
    void inFlightEditCausesNoConflictAfterACrash() throws Exception {
        int before = solo.allProposals();
        solo.launchAfterKill();
        solo.replica().caughtUp();
        awaitProposal(before);
        commitEarlier();
        later.complete(null);
        assertNoConflict();
    }

    /// The catalog stores only a limited number of outcomes. Here the first proposal after the restart evicts the
    /// outcome of the edit, so the node never sees that outcome.
    @Test
    void localEditCausesNoConflictIfItReturnsInARaftSnapshot() throws Exception {
        int before = solo.allProposals();
        solo.launch();
        awaitProposal(before);
        solo.isLogCut = true;
        commitEarlier();
        long logIndex = solo.logIndex();
        later.complete(null);
        solo.until(() -> solo.logIndex() > logIndex);
        solo.installSnapshot();
        assertNoConflict();
    }

    @Test
    void restartedNodeDetectsFileChangesWhileAPreRestartProposalIsPending() throws Exception {
        int before = solo.allProposals();
        Files.writeString(solo.folder.resolve("new"), "content");
        solo.launch();
        awaitProposal(before);
        solo.until(() -> {
            ReplicaStatus status = solo.status();
            return status.isFirstScanDone() && status.pending() >= 2;
        });
        later.complete(null);
        assertNoConflict();
    }

    private void append(String line) throws Exception {
        Files.writeString(file, line, StandardOpenOption.APPEND);
    }

    private void awaitProposal(int before) {
        solo.until(() -> solo.allProposals() > before);
    }

    private void commitEarlier() {
        long logIndex = solo.logIndex();
        earlier.complete(null);
        solo.until(() -> solo.logIndex() > logIndex);
    }

    private void assertNoConflict() throws Exception {
        solo.awaitSettled();
        assertThat(solo.conflictCopies()).isEmpty();
        assertThat(solo.files()).containsEntry("app.log", "one\ntwo\nthree\n");
    }
}
