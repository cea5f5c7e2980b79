package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.DirtyPaths;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests `lockstep sync PATH`, which has to wait for every change that affects the path, and for no other change.
final class SubtreeBarrierTest {
    private static final RelativePath WORK = RelativePath.of("jobs/work");

    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        Files.createDirectories(solo.folder.resolve("jobs/work"));
        Files.createDirectories(solo.folder.resolve("other"));
        Files.writeString(solo.folder.resolve("jobs/work/in"), "one");
        Files.writeString(solo.folder.resolve("other/out"), "one");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void syncCommandIgnoresUncommittedChangesOutsideTheGivenDirectory() throws Exception {
        CompletableFuture<Void> held = solo.holdProposals();
        save("other/out");
        CompletableFuture<?> other = solo.replica().barrier(RelativePath.of("other"), false);
        solo.answer(solo.replica().barrier(WORK, false));
        solo.pass(Duration.ofSeconds(1));

        assertThat(other).isNotDone();
        assertThat(solo.answer(solo.replica().uncommitted(WORK)).count()).isZero();
        assertThat(solo.answer(solo.replica().uncommitted(RelativePath.of("other")))
                        .some())
                .containsExactly(new Problem(RelativePath.of("other/out"), ""));
        held.complete(null);
        solo.answer(other);
    }

    @ParameterizedTest
    @ValueSource(strings = {"jobs/work/in other/in", "other/out jobs/work/out", "jobs old", "jobs/work other/work"})
    void syncCommandWaitsForRenamesThatAffectTheRequestedPath(String rename) throws Exception {
        String[] paths = rename.split(" ", -1);
        CompletableFuture<Void> held = solo.holdProposals();
        Files.move(solo.folder.resolve(paths[0]), solo.folder.resolve(paths[1]));
        solo.replica().hint(new Hint.Moved(RelativePath.of(paths[0]), RelativePath.of(paths[1])));
        CompletableFuture<?> barrier = solo.replica().barrier(WORK, false);
        solo.pass(Duration.ofSeconds(5));
        assertThat(barrier).isNotDone();

        held.complete(null);
        solo.answer(barrier);
        assertThat(solo.entry(paths[1])).isNotNull();
    }

    /// The scan queues files separately from directories, so the sync has to check both queues.
    @Test
    void syncCommandWaitsUntilTheRequestedFileIsScanned() throws Exception {
        for (int i = 0; i < 3000; i++) {
            Files.writeString(solo.folder.resolve("other/f" + i), "");
        }
        Files.writeString(solo.folder.resolve("other/last"), "without an event");
        solo.answer(solo.replica().barrier(RelativePath.of("other/last"), true));
        assertThat(solo.entry("other/last").content()).isEqualTo(SoloFolder.file("without an event"));
    }

    @Test
    void syncCommandDoesNotCommitOpenFilesOutsideTheGivenDirectory() throws Exception {
        try (OutputStream upload = Files.newOutputStream(solo.folder.resolve("other/upload"))) {
            upload.write('a');
            solo.replica().hint(new Hint.Dirty(RelativePath.of("other/upload"), Hint.Cause.CREATED));
            solo.replica().hint(new Hint.Dirty(RelativePath.of("other/upload"), Hint.Cause.MODIFIED));
            save("jobs/work/in");
            solo.answer(solo.replica().barrier(WORK, false));
            solo.pass(Duration.ofNanos(DirtyPaths.UNFINISHED_NANOS / 3));

            assertThat(solo.entry("jobs/work/in").content()).isEqualTo(SoloFolder.file("two"));
            assertThat(solo.catalog.<Boolean>read(
                            view -> view.find(RelativePath.of("other/upload")).isPresent()))
                    .isFalse();
        }
    }

    @Test
    void syncCommandIgnoresBlockedFilesOutsideTheRequestedDirectory() throws Exception {
        CompletableFuture<Void> other;
        try (var _ = Files.newByteChannel(solo.folder.resolve("other/out"), StandardOpenOption.WRITE)) {
            solo.peerEdits("other/out", "two");
            solo.peerEdits("jobs/work/in", "two");
            other = solo.replica().arrived(RelativePath.of("other"), solo.logIndex());
            solo.answer(solo.replica().arrived(WORK, solo.logIndex()));
            assertThat(solo.files()).containsEntry("jobs/work/in", "two");

            solo.pass(Duration.ofSeconds(10));
            assertThat(other).isNotDone();
            assertThat(solo.answer(solo.replica().unplaced(RelativePath.of("other"), solo.logIndex()))
                            .some())
                    .containsExactly(new Problem(
                            RelativePath.of("other/out"), ErrorCode.FILE_OPEN, "a program has it open for writing"));
        }
        solo.answer(other);
        assertThat(solo.files()).containsEntry("other/out", "two");
    }

    @Test
    void syncCommandWaitsUntilARemoteDeletionIsAppliedLocally() throws Exception {
        CompletableFuture<Void> arrived;
        try (var _ = Files.newByteChannel(solo.folder.resolve("jobs/work/in"), StandardOpenOption.WRITE)) {
            solo.peerDeletes("jobs/work/in");
            arrived = solo.replica().arrived(WORK, solo.logIndex());
            solo.pass(Duration.ofSeconds(1));
            assertThat(arrived).isNotDone();
        }
        solo.answer(arrived);
        assertThat(solo.files()).doesNotContainKey("jobs/work/in");
    }

    @ParameterizedTest
    @ValueSource(strings = {"jobs/work", "jobs/work/in"})
    void syncCommandWaitsForADeletionInARecreatedDirectory(String path) throws Exception {
        solo.stop();
        Files.move(solo.folder.resolve("jobs"), home.resolve("old"));
        Files.createDirectory(solo.folder.resolve("jobs"));
        CompletableFuture<Void> held = solo.holdProposals();
        solo.launch();
        CompletableFuture<?> barrier = solo.replica().barrier(RelativePath.of(path), true);
        solo.pass(Duration.ofSeconds(5));
        assertThat(barrier).isNotDone();

        held.complete(null);
        solo.answer(barrier);
        assertThat(solo.catalog.<Boolean>read(
                        view -> view.find(RelativePath.of(path)).isPresent()))
                .isFalse();
    }

    @Test
    void syncCommandWaitsForALocalEditOfARemotelyDeletedFile() throws Exception {
        CompletableFuture<Void> held = solo.holdProposals();
        save("jobs/work/in");
        solo.peerDeletes("jobs/work/in");
        CompletableFuture<Void> arrived = solo.replica().arrived(WORK, solo.logIndex());
        solo.pass(Duration.ofSeconds(5));
        assertThat(arrived).isNotDone();

        held.complete(null);
        solo.answer(arrived);
        assertThat(solo.entry("jobs/work/in").content()).isEqualTo(SoloFolder.file("two"));
    }

    @Test
    void syncCommandWaitsForALocalEditInARemotelyMovedDirectory() throws Exception {
        solo.holdCommits();
        solo.peerMoves("other", "jobs/work/other");
        CompletableFuture<Void> held = solo.holdProposals();
        save("other/out");
        CompletableFuture<?> barrier = solo.replica().barrier(WORK, false);
        solo.pass(Duration.ofSeconds(1));
        assertThat(barrier).isNotDone();

        solo.tellCommits();
        held.complete(null);
        solo.answer(barrier);
        assertThat(solo.entry("jobs/work/other/out").content()).isEqualTo(SoloFolder.file("two"));
    }

    private void save(String path) throws IOException {
        Files.writeString(solo.folder.resolve(path), "two");
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), Hint.Cause.CLOSED));
    }
}
