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

/// A program writes to a file again while its previous change is undecided. The test moves the clock.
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

    /// Otherwise a file that changes all the time would cause an endless row of proposals.
    @Test
    void whatIsWrittenMeanwhileIsLeftUntilItIsSettled() throws Exception {
        int proposals = writeWhileUnderWay(Hint.Cause.CLOSED, Hint.Cause.MODIFIED);
        awaitDecided();
        assertThat(solo.status().isSettled()).isFalse();
        assertThat(solo.proposals()).isEqualTo(proposals);
        solo.pass(Duration.ofNanos(DirtyPaths.SETTLE_NANOS));
        assertCommitted("third");
    }

    /// A write through a mapping causes no event. The mapping keeps the file open.
    @Test
    void whatNoEventTellsOfIsFoundWhenItIsSettled() throws Exception {
        try (var _ = FileChannel.open(file, StandardOpenOption.WRITE)) {
            writeWhileUnderWay(Hint.Cause.MODIFIED, null);
            awaitDecided();
            solo.pass(Duration.ofNanos(DirtyPaths.SETTLE_NANOS));
            assertCommitted("third");
        }
    }

    @Test
    void whatWasClosedMeanwhileIsProposedAtOnce() throws Exception {
        writeWhileUnderWay(Hint.Cause.CLOSED, Hint.Cause.CLOSED);
        assertCommitted("third");
    }

    /// @return the number of proposals, including the first
    private int writeWhileUnderWay(Hint.Cause first, Hint.@Nullable Cause told) throws IOException {
        int before = solo.proposals();
        CompletableFuture<Void> hold = solo.holdProposals();
        Files.writeString(file, "second");
        solo.replica().hint(new Hint.Dirty(A, first));
        solo.until(() -> solo.proposals() == before + 1);
        Files.writeString(file, "third");
        if (told != null) {
            solo.replica().hint(new Hint.Dirty(A, told));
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
