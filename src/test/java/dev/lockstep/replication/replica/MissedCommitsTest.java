package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.EntryId;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests what a node reports as written to its folder if another node has changed a file during its downtime. Only
/// the comparison with the catalog reveals such a commit.
final class MissedCommitsTest {
    @TempDir
    private Path home;

    private SoloFolder solo;
    private Path file;
    private EntryId id;

    @BeforeEach
    void stopWithOneFile() throws Exception {
        solo = new SoloFolder(home);
        file = Files.writeString(solo.folder.resolve("report"), "first");
        solo.start();
        id = solo.entry("report").id();
        solo.stop();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void missedEditIsNotPlacedWhileALocalEditIsProposed() throws Exception {
        solo.peerEdits("report", "from the peer");
        Files.writeString(file, "edited here");

        assertLackingUntilTheProposalIsDecided();

        assertThat(solo.files()).containsEntry("report", "from the peer").containsValue("edited here");
    }

    @Test
    void missedEditIsNotPlacedWhileALocalDeletionIsProposed() throws Exception {
        solo.peerEdits("report", "from the peer");
        Files.delete(file);

        assertLackingUntilTheProposalIsDecided();

        assertThat(solo.files()).containsEntry("report", "from the peer");
    }

    @Test
    void missedRenameIsNotPlacedWhileALocalEditIsProposed() throws Exception {
        solo.peerMoves("report", "renamed");
        Files.writeString(file, "edited here");

        assertLackingUntilTheProposalIsDecided();

        assertThat(solo.files()).containsOnlyKeys("renamed").containsValue("edited here");
    }

    @Test
    void localEditAloneDoesNotLowerThePlacedIndex() throws Exception {
        long last = solo.logIndex();
        Files.writeString(file, "edited here");

        var _ = launchUntilProposed();

        assertThat(solo.answer(solo.replica().lacking(Set.of(id), last))).isEmpty();
        assertThat(solo.status().placedIndex()).isGreaterThanOrEqualTo(last);
    }

    /// The FIFO keeps the node from writing the file.
    @Test
    void laterCommitDoesNotMakeAMissedOneCountAsPlaced() throws Exception {
        Path blocked = solo.folder.resolve("blocked");
        assertThat(new ProcessBuilder("mkfifo", blocked.toString()).start().waitFor())
                .isZero();
        solo.peerCreates("blocked", "first");
        long missed = solo.logIndex();
        solo.launch();
        solo.replay();
        solo.barrier(true);
        assertThat(solo.answer(solo.replica().compared())).isTrue();

        solo.peerEdits("blocked", "second");

        assertThat(solo.status().placedIndex()).isLessThan(missed);

        Files.delete(blocked);
        solo.awaitSettled();

        assertThat(solo.status().placedIndex()).isEqualTo(solo.logIndex());
    }

    private void assertLackingUntilTheProposalIsDecided() throws Exception {
        long missed = solo.logIndex();

        CompletableFuture<Void> held = launchUntilProposed();

        assertThat(solo.answer(solo.replica().lacking(Set.of(id), missed))).containsExactly(id);
        assertThat(solo.status().placedIndex()).isLessThan(missed);

        held.complete(null);
        solo.awaitSettled();

        assertThat(solo.answer(solo.replica().lacking(Set.of(id), missed))).isEmpty();
        assertThat(solo.status().placedIndex()).isEqualTo(solo.logIndex());
    }

    /// Returns the future that lets the proposal commit.
    private CompletableFuture<Void> launchUntilProposed() throws Exception {
        CompletableFuture<Void> held = solo.holdProposals();
        int before = solo.proposals();
        solo.launch();
        solo.replay();
        solo.until(() -> solo.proposals() > before);
        return held;
    }
}
