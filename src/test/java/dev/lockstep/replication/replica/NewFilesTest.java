package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.DirtyPaths;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a new file that a program writes slowly. The clock advances only while the test waits.
final class NewFilesTest {
    private static final long PAUSE_NANOS = DirtyPaths.UNFINISHED_NANOS / 3;

    @TempDir
    private Path home;

    private SoloFolder solo;
    private RelativePath path = RelativePath.of("a");
    private Path file;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        file = solo.folder.resolve("a");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void slowlyWrittenFileIsProposedOnlyWhenClosed() throws Exception {
        int before = solo.proposals();
        try (var _ = Files.newOutputStream(file)) {
            hint(Hint.Cause.CREATED);
            pass(PAUSE_NANOS);
        }
        append("one ");
        pass(PAUSE_NANOS);
        append("two ");
        pass(PAUSE_NANOS);
        append("three");
        assertThat(solo.proposals()).isEqualTo(before);
        hint(Hint.Cause.CLOSED);
        await("one two three");
        assertThat(solo.proposals()).isEqualTo(before + 1);
    }

    /// The periodic scan, which can run every minute, must not propose the incomplete file.
    @Test
    void fullScanDoesNotProposeAFileThatIsStillBeingWritten() throws Exception {
        int before = solo.proposals();
        create();
        try (var _ = Files.newOutputStream(file)) {
            append("one ");
            solo.replica().hint(new Hint.DirtySubtree(RelativePath.ROOT));
            pass(PAUSE_NANOS);
            solo.replica().hint(new Hint.DirtySubtree(RelativePath.ROOT));
            hint(Hint.Cause.ATTRIBUTES);
            pass(PAUSE_NANOS);
            assertThat(solo.proposals()).isEqualTo(before);
        }
    }

    @Test
    void openFileIsReplicatedWhenTheProgramPausesWriting() throws Exception {
        create();
        append("one ");
        await("one ");
        append("two");
        await("one two");
    }

    @Test
    void continuouslyWrittenFileIsProposedAfterTheMaximumDebounceDelay() throws Exception {
        create();
        StringBuilder written = new StringBuilder();
        for (long passed = 0; passed < DirtyPaths.UNFINISHED_LONGEST_NANOS; passed += PAUSE_NANOS) {
            assertThat(inCatalog()).isEmpty();
            written.append("line\n");
            append("line\n");
            pass(PAUSE_NANOS);
        }
        await(written.toString());
        append("next");
        await(written + "next");
    }

    @Test
    void syncCommandCommitsAPartlyWrittenFile() throws Exception {
        create();
        append("one ");
        pass(PAUSE_NANOS);
        append("two ");
        solo.barrier(false);
        assertThat(inCatalog().orElseThrow().content()).isEqualTo(SoloFolder.file("one two "));
    }

    @Test
    void syncCommandWithFullScanDoesNotWaitForOpenFiles() throws Exception {
        create();
        append("one ");
        CompletableFuture<?> passed = solo.replica().barrier(true);
        append("two ");
        pass(DirtyPaths.UNFINISHED_NANOS / 2);
        assertThat(passed).isCompleted();
    }

    /// Git writes its objects this way: it completes a temporary file, and then hard-links it to the final name.
    @Test
    void newHardLinkIsCommittedWithoutWaitingForACloseEvent() throws Exception {
        Path written = Files.writeString(home.resolve("written"), "whole");
        Files.createLink(file, written);
        Files.delete(written);
        hint(Hint.Cause.CREATED);
        await("whole");
        assertThat(solo.nowNanos()).isLessThan(DirtyPaths.UNFINISHED_NANOS);
    }

    /// The file was created before its directory was watched, so there is no event for its creation.
    @Test
    void nodeCommitsALargeFileInANewDirectoryOnlyWhenClosed() throws Exception {
        path = RelativePath.of("d/a");
        file = Files.createDirectory(solo.folder.resolve("d")).resolve("a");
        String begun = "x".repeat(SmallContents.EACH_BYTES_MAX + 1);
        Files.writeString(file, begun);
        solo.wallClock = InstantSource.fixed(Files.getLastModifiedTime(file).toInstant());
        solo.replica().hint(new Hint.DirtySubtree(path.parent()));
        solo.turn();
        append("two ");
        pass(DirtyPaths.SETTLE_NANOS);
        pass(PAUSE_NANOS);
        append("three");
        assertThat(inCatalog()).isEmpty();
        hint(Hint.Cause.CLOSED);
        await(begun + "two three");
    }

    @Test
    void fileIsReplicatedImmediatelyIfRenamedOverAPartlyWrittenFile() throws Exception {
        create();
        append("one ");
        pass(PAUSE_NANOS);
        Files.move(Files.writeString(solo.folder.resolve("b"), "other"), file, StandardCopyOption.REPLACE_EXISTING);
        solo.replica().hint(new Hint.Moved(RelativePath.of("b"), path));
        await("other");
    }

    private void create() throws IOException {
        Files.createFile(file);
        hint(Hint.Cause.CREATED);
    }

    private void append(String text) throws IOException {
        Files.writeString(file, text, StandardOpenOption.APPEND);
        hint(Hint.Cause.MODIFIED);
    }

    private void hint(Hint.Cause cause) {
        solo.replica().hint(new Hint.Dirty(path, cause));
    }

    private void pass(long nanos) {
        solo.pass(Duration.ofNanos(nanos));
    }

    private Optional<Entry> inCatalog() {
        return solo.catalog.read(view -> view.find(path));
    }

    private void await(String content) {
        solo.until(() -> inCatalog().map(Entry::content).equals(Optional.of(SoloFolder.file(content))));
    }
}
