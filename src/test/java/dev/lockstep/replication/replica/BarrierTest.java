package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.linux.Errno;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests barriers, which implement `lockstep sync`. Once a barrier has completed, all earlier changes in the
/// folder are committed, so they survive the loss of this node.
final class BarrierTest {
    @TempDir
    private Path home;

    private final FaultyRoot.Faults faults = new FaultyRoot.Faults();
    private SoloFolder solo;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void syncCommandCompletesOnlyAfterEarlierFileChangesAreCommitted() throws Exception {
        CompletableFuture<Void> held = solo.holdProposals();
        int before = solo.proposals();
        Files.writeString(solo.folder.resolve("f"), "saved before the barrier");
        CompletableFuture<?> barrier = solo.replica().barrier(true);
        solo.until(() -> solo.proposals() > before);
        solo.pass(Duration.ofSeconds(1));
        assertThat(barrier).as("the barrier before the commit").isNotDone();
        assertThat(inCatalog("f")).isEmpty();

        held.complete(null);
        solo.answer(barrier);
        assertThat(inCatalog("f")).isPresent();
    }

    /// A commit from before the restart may not have been written to the folder yet.
    @Test
    void restartedNodeScansTheFolderBeforeReportingThatItIsUpToDate() throws Exception {
        solo.stop();
        Entry missing = solo.peerCreates("f", "committed before the kill");
        solo.launchAfterKill();

        assertThat(solo.answer(solo.replica().lacking(Set.of(missing.id()), solo.logIndex())))
                .containsExactly(missing.id());
        assertThat(solo.status().placedIndex()).isLessThan(solo.logIndex());
        CompletableFuture<Boolean> compared = solo.replica().compared();
        CompletableFuture<List<Problem>> placed = solo.replica().placed(solo.logIndex(), Set.of());
        solo.turn();
        assertThat(placed).isNotDone();
        assertThat(compared).isNotDone();

        solo.replay();
        solo.replica().caughtUp();
        assertThat(solo.answer(compared)).isTrue();
        solo.awaitSettled();
        assertThat(solo.files()).containsKey("f");
    }

    /// A program keeps one file open for longer than a normal save takes.
    @Test
    void syncCommandReportsThatAnOpenFileBlocksARemoteEdit() throws Exception {
        solo.peerCreates("open", "one");
        solo.awaitSettled();
        long before = solo.logIndex();
        try (var _ = Files.newByteChannel(solo.folder.resolve("open"), StandardOpenOption.WRITE)) {
            EntryId open = solo.peerEdits("open", "two").id();
            EntryId other = solo.peerCreates("other", "placed").id();

            assertThat(placed(Set.of(other))).isEmpty();
            assertThat(placed(Set.of())).extracting(Problem::path).containsExactly(RelativePath.of("open"));
            assertThat(placed(Set.of(open))).hasSize(1);
            assertThat(solo.files()).containsEntry("open", "one").containsEntry("other", "placed");
            ReplicaStatus status = solo.status();
            assertThat(status.placedIndex())
                    .as("the placed index counts only commits that are in the folder")
                    .isEqualTo(before);
            assertThat(status.isSettled()).isFalse();

            // A newer revision of the open file must be reported too, without restarting the timeout.
            solo.peerEdits("open", "three");
            assertThat(placed(Set.of())).hasSize(1);
        }
        solo.awaitSettled();
        assertThat(placed(Set.of())).isEmpty();
        assertThat(solo.files()).containsEntry("open", "three");
    }

    /// The parent directory cannot be created, so the node never even tries to write the file. The sync has to
    /// return anyway.
    @Test
    void syncCommandReportsADirectoryThatCannotBeCreatedLocally() throws Exception {
        solo.stop();
        solo.seen = root -> FaultyRoot.of(root, faults);
        solo.start();
        faults.set("mkdir", Errno.PERMISSION);
        solo.peerMakesDirectory("d");
        solo.peerCreates("d/f", "in a directory that is missing");

        assertThat(placed(Set.of())).containsExactly(new Problem(RelativePath.of("d"), "permission denied"));
        faults.clear();
        solo.awaitSettled();
        assertThat(solo.files()).containsKey("d/f");
    }

    private List<Problem> placed(Set<EntryId> entries) throws Exception {
        return solo.answer(solo.replica().placed(solo.logIndex(), entries));
    }

    private Optional<Entry> inCatalog(String path) {
        return solo.catalog.read(view -> view.find(RelativePath.of(path)));
    }
}
