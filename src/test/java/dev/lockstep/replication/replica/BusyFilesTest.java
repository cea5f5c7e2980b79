package dev.lockstep.replication.replica;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.DirtyPaths;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a file that is modified again before its previous change is committed. The test controls the clock.
final class BusyFilesTest {
    private static final RelativePath A = RelativePath.of("a");

    @TempDir
    private Path home;

    private SoloFolder solo;
    private Path file;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        file = Files.writeString(solo.folder.resolve("a"), "first");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    /// Without the debounce delay, a file that changes constantly would cause an endless series of proposals.
    @Test
    void debounceDelayAlsoAppliesToEditsMadeDuringACommit() throws Exception {
        int proposals = writeDuringProposal(Hint.Cause.CLOSED, Hint.Cause.MODIFIED);
        awaitDecided();
        assertThat(solo.status().isSettled()).isFalse();
        assertThat(solo.proposals()).isEqualTo(proposals);
        solo.pass(Duration.ofNanos(DirtyPaths.SETTLE_NANOS));
        assertCommitted("third");
    }

    /// A write through a memory mapping causes no event. The mapping keeps the file open.
    @Test
    void writeIsDetectedEvenWithoutAnInotifyEvent() throws Exception {
        try (var _ = FileChannel.open(file, StandardOpenOption.WRITE)) {
            writeDuringProposal(Hint.Cause.MODIFIED, null);
            awaitDecided();
            solo.pass(Duration.ofNanos(DirtyPaths.SETTLE_NANOS));
            assertCommitted("third");
        }
    }

    @Test
    void fileIsProposedWithoutDebounceDelayIfSavedDuringACommit() throws Exception {
        writeDuringProposal(Hint.Cause.CLOSED, Hint.Cause.CLOSED);
        assertCommitted("third");
    }

    /// Saves the file, and writes to it again while the commit of the first save is delayed.
    ///
    /// @return the total number of proposals, including the proposal for the first save
    private int writeDuringProposal(Hint.Cause first, Hint.@Nullable Cause secondCause) throws IOException {
        int before = solo.proposals();
        CompletableFuture<Void> hold = solo.holdProposals();
        Files.writeString(file, "second");
        solo.replica().hint(new Hint.Dirty(A, first));
        solo.until(() -> solo.proposals() == before + 1);
        Files.writeString(file, "third");
        if (secondCause != null) {
            solo.replica().hint(new Hint.Dirty(A, secondCause));
        }
        solo.turn();
        hold.complete(null);
        return before + 1;
    }

    private void awaitDecided() {
        solo.turn();
        assertThat(requireNonNull(solo.recorded("a")).content()).isEqualTo(SoloFolder.file("second"));
    }

    private void assertCommitted(String content) {
        solo.turn();
        assertThat(solo.entry("a").content()).isEqualTo(SoloFolder.file(content));
    }
}
