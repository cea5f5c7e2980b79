package dev.lockstep.replication.replica.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.content.Verified;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.replica.FaultyRoot;
import dev.lockstep.replication.replica.SoloFolder;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the repair after a power loss, including edits that were on disk but not committed yet.
final class AfterPowerLossTest {
    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void open() throws IOException {
        solo = new SoloFolder(home);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    /// File timestamps have a resolution of a few milliseconds, so two different files can have the same mtime.
    @Test
    void recoveryBacksUpAnUncommittedEditWhoseMtimeMatchesAnotherFile() throws Exception {
        Path edited = solo.folder.resolve("edited");
        Path other = solo.folder.resolve("other");
        Files.writeString(edited, "before");
        Files.writeString(other, "a text that is somewhat longer");
        solo.start();
        solo.stop();
        Files.writeString(edited, "nobody knows this");
        Files.setLastModifiedTime(edited, Files.getLastModifiedTime(other));

        solo.startAfterPowerLoss(0);
        assertThat(edited).hasContent("before");
        assertKept("edited", "nobody knows this");
    }

    private void assertKept(String path, String text) throws IOException {
        solo.until(() -> !solo.undone(path).isEmpty());
        assertThat(solo.undone(path)).containsExactly(SoloFolder.file(text));
        assertThat(Verified.isWhole(solo.contents(), SoloFolder.file(text))).isTrue();
        assertThat(solo.undoneChanges().count())
                .as("reverted changes in the status")
                .isPositive();
    }

    /// @param change the kind of change. It is made while proposals are blocked, and is on disk well before the
    ///     power loss
    @ParameterizedTest
    @ValueSource(strings = {"edit", "shorten", "earlier", "replace", "delete", "rename", "append", "recreate"})
    void uncommittedChangeOnDiskSurvivesAPowerLoss(String change) throws Exception {
        Path file = Files.writeString(solo.folder.resolve("f"), "earlier");
        Path deleted = Files.writeString(solo.folder.resolve("deleted"), "old text");
        solo.start();
        Files.writeString(file, "committed");
        Files.delete(deleted);
        solo.awaitSettled();
        solo.pass(Duration.ofSeconds(6));
        var _ = solo.holdProposals();
        for (int full = 0; full < 6; full++) {
            Files.writeString(solo.folder.resolve("other" + full), "fills the window of proposals");
            var _ = solo.replica().barrier(true);
            solo.pass(Duration.ofMillis(100));
        }
        switch (change) {
            case "edit", "append" -> Files.writeString(file, "edited");
            case "shorten" -> Files.writeString(file, "commit");
            case "earlier" -> Files.writeString(file, "earlier");
            case "replace" ->
                Files.move(Files.writeString(home.resolve("new"), "edited"), file, StandardCopyOption.ATOMIC_MOVE);
            case "delete" -> Files.delete(file);
            case "recreate" -> Files.writeString(deleted, "old text");
            default -> Files.move(file, solo.folder.resolve("g"));
        }
        var _ = solo.replica().barrier(true);
        solo.pass(Duration.ofSeconds(3));
        solo.stop();
        if (change.equals("append")) {
            Files.writeString(file, ", and never read", StandardOpenOption.APPEND);
        }
        Map<String, String> saved = solo.files();
        solo.holdProposals().complete(null);

        solo.startAfterPowerLoss(solo.syncedIndex.get());

        assertThat(solo.files()).isEqualTo(saved);
        assertThat(solo.catalog.<Long>read(Catalog.View::entries)).isEqualTo(saved.size());
    }

    /// The cluster commits a change, but the node learns that only after the power loss. Without a checkpoint
    /// after the change, the power loss may have removed the file, whatever its timestamps say.
    @ParameterizedTest
    @CsvSource({"edit, true", "create, true", "rename, true", "edit, false", "create, false", "rename, false"})
    void missingFileWithAnUnansweredChangeIsDeletedOnlyIfItWasOnDisk(String change, boolean isSynced) throws Exception {
        Path old = Files.writeString(solo.folder.resolve("old"), "first");
        Files.writeString(solo.folder.resolve("other"), "stays");
        solo.start();
        solo.pass(Duration.ofSeconds(6));
        CompletableFuture<Void> commit = solo.holdProposals();
        Path file = switch (change) {
            case "edit" -> Files.writeString(old, "second");
            case "create" -> Files.writeString(solo.folder.resolve("new"), "second");
            default -> Files.move(old, solo.folder.resolve("new"));
        };
        int before = solo.proposals();
        var _ = solo.replica().barrier(true);
        solo.until(() -> solo.proposals() > before);
        if (isSynced) {
            solo.pass(Duration.ofSeconds(15));
        }
        solo.stop();
        commit.complete(null);
        solo.until(() -> solo.logIndex() > solo.syncedIndex.get());
        Map<String, String> committed = solo.files();
        long bootNanos = TimeUnit.MILLISECONDS.toNanos(SoloFolder.nextMillisecond());
        Files.delete(file);
        Map<String, String> expected = isSynced ? solo.files() : committed;

        solo.launchAfter(new PowerLoss(solo.syncedIndex.get(), bootNanos, bootNanos));
        solo.awaitSettled();

        assertThat(solo.files()).isEqualTo(expected);
        assertThat(solo.catalog.<Long>read(Catalog.View::entries)).isEqualTo(expected.size());
    }

    /// `cp -p` gives the copy the content and the mtime of a revision that another node replaces or moves meanwhile.
    @ParameterizedTest
    @CsvSource({"config, second", "moved, first"})
    void uncommittedCopyIsNotMistakenForARevisionOfItsOriginal(String name, String text) throws Exception {
        Path original = Files.writeString(solo.folder.resolve("config"), "first");
        solo.start();
        solo.pass(Duration.ofSeconds(6));
        var _ = solo.holdProposals();
        Files.setLastModifiedTime(
                Files.copy(original, solo.folder.resolve("backup")), Files.getLastModifiedTime(original));
        var _ = solo.replica().barrier(true);
        solo.pass(Duration.ofSeconds(6));
        solo.stop();
        if (name.equals("config")) {
            solo.peerEdits(name, text);
        } else {
            solo.peerMoves("config", name);
        }

        solo.holdProposals().complete(null);
        solo.startAfterPowerLoss(solo.syncedIndex.get());

        assertThat(solo.files()).isEqualTo(Map.of(name, text, "backup", "first"));
    }

    /// Comparing a large file with its revisions can take minutes. The service manager would kill a node that did
    /// not respond during that time.
    @Test
    void powerLossRecoveryReadsFilesWithoutBlockingTheMainLoop() throws Exception {
        FaultyRoot.Faults faults = new FaultyRoot.Faults();
        solo.seen = root -> FaultyRoot.of(root, faults);
        solo.start();
        solo.peerCreates("file", "first");
        solo.awaitSettled();
        solo.peerEdits("file", "second");
        solo.awaitSettled();
        solo.stop();
        Files.writeString(solo.folder.resolve("file"), "nobody knows this");

        List<Boolean> readsInTurn = new ArrayList<>();
        faults.atOpen(() -> {
            // The scan also opens the file, so count only the reads by AfterPowerLoss.
            if (StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().equals(AfterPowerLoss.class.getName())))) {
                readsInTurn.add(solo.isInTurn());
            }
        });
        solo.startAfterPowerLoss(0);
        assertThat(readsInTurn).containsOnly(false);
        assertThat(solo.files()).isEqualTo(Map.of("file", "second"));
        assertKept("file", "nobody knows this");
    }

    /// Programs should start only after the repair. A program that appends to a file that is still truncated
    /// would cause a conflict with its own earlier writes.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void powerLossRepairWaitsALimitedTimeForMissingFileContent(boolean isComing) throws Exception {
        String whole = "line\n".repeat(10_000);
        Bytes bytes = Bytes.utf8(whole);
        Path file = Files.writeString(solo.folder.resolve("log"), whole);
        solo.start();
        solo.contents().staged().drop(Digest.of(bytes));
        solo.stop();
        Files.writeString(file, "");

        solo.launchAfterPowerLoss(0, TimeUnit.MILLISECONDS.toNanos(SoloFolder.nextMillisecond()));
        solo.until(solo.replica()::isRecovered);
        solo.pass(Duration.ofSeconds(isComing ? 1 : 55));
        assertThat(file).isEmptyFile();
        assertThat(solo.replica().isRepaired()).isFalse();

        if (isComing) {
            solo.contents().stage(Digest.of(bytes), bytes);
        }
        solo.until(solo.replica()::isRepaired);
        assertThat(file).hasContent(isComing ? whole : "");
    }

    @ParameterizedTest
    @CsvSource({"false, false, a/b/c", "true, false, z/b/c", "false, true, ''", "true, true, ''"})
    void remoteChangesApplyToDirectoriesThatTheLocalIndexHasLost(boolean isMoved, boolean isDeleted, String deepest)
            throws Exception {
        solo.start();
        List<String> paths = List.of("a", "a/b", "a/b/c");
        paths.forEach(solo::peerMakesDirectory);
        solo.awaitSettled();
        solo.stop();
        for (String path : paths.reversed()) {
            solo.index.remove(Objects.requireNonNull(solo.recorded(path)).inode());
        }
        if (isMoved) {
            solo.peerMoves("a", "z");
        }
        for (String below : isDeleted ? List.of("/b/c", "/b", "") : List.<String>of()) {
            solo.peerDeletes((isMoved ? "z" : "a") + below);
        }
        int proposals = solo.proposals();

        solo.startAfterPowerLoss(0);

        assertThat(solo.proposals()).isEqualTo(proposals);
        assertThat(solo.folder.resolve(deepest)).isDirectory();
        try (var all = Files.walk(solo.folder)) {
            assertThat(all.filter(Files::isDirectory)).hasSize(isDeleted ? 1 : 4);
        }
    }

    @Test
    void fileReplacedAfterTheRebootIsNotMistakenForPowerLossDamage(@TempDir Path other) throws Exception {
        SoloFolder node = new SoloFolder(other);
        Path file = Files.writeString(node.folder.resolve("f"), "before");
        node.start();
        node.stop();
        Files.move(Files.writeString(node.folder.resolve("f.tmp"), "after"), file, StandardCopyOption.ATOMIC_MOVE);

        node.startAfterPowerLoss(0, Files.getLastModifiedTime(file).to(TimeUnit.NANOSECONDS) - 1);

        assertThat(node.files()).isEqualTo(Map.of("f", "after"));
        node.close();
    }

    /// The folder index assigns two files to one entry, and marks neither as a spare.
    @ParameterizedTest
    @CsvSource({"a/f, text", "b/f, text", "a/f, edited", "b/f, edited"})
    @Timeout(value = 1, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void twoFilesOfOneEntryDoNotDisplaceEachOtherForever(String main, String secondText) throws Exception {
        for (String directory : List.of("a", "b")) {
            Files.writeString(
                    Files.createDirectory(solo.folder.resolve(directory)).resolve("f"), "text");
        }
        solo.start();
        solo.stop();
        solo.peerDeletes("b/f");
        Entry entry = solo.entry("a/f");
        solo.index.put(Objects.requireNonNull(solo.recorded("b/f")).being(entry.id(), entry.revision(), false));
        solo.index.put(Objects.requireNonNull(solo.recorded(main)));
        Files.writeString(solo.folder.resolve("b/f"), secondText);

        solo.start();

        assertThat(solo.folder.resolve("a/f")).hasContent(secondText);
        assertThat(solo.folder.resolve("b")).isEmptyDirectory();
    }

    /// An empty file without an index record can only be identified by its path and its mtime.
    @ParameterizedTest
    @ValueSource(strings = {"a", "b"})
    void truncatedFileIsNotAssignedToAnotherEntryWithTheSameMtime(String name) throws Exception {
        FileTime mtime = FileTime.fromMillis(1_000_000);
        for (String one : List.of("a", "b")) {
            Files.setLastModifiedTime(Files.writeString(solo.folder.resolve(one), one.repeat(50_000)), mtime);
        }
        solo.start();
        solo.contents().staged().drop(SoloFolder.file(name.repeat(50_000)).digest());
        solo.stop();
        Files.move(
                Files.setLastModifiedTime(Files.createFile(home.resolve("empty")), mtime),
                solo.folder.resolve(name),
                StandardCopyOption.ATOMIC_MOVE);

        solo.launchAfterPowerLoss(0, TimeUnit.MILLISECONDS.toNanos(SoloFolder.nextMillisecond()));
        solo.until(solo.replica()::isRecovered);

        assertThat(solo.recorded(name))
                .isNotNull()
                .extracting(IndexRecord::id)
                .isEqualTo(solo.entry(name).id());
    }

    /// A file that is still being written prolongs the recovery, and other changes are replicated meanwhile.
    @ParameterizedTest
    @ValueSource(strings = {"created", "renamed", "received"})
    void fileThatWasFoundAfterThePowerLossCanBeDeletedDuringTheRecovery(String origin) throws Exception {
        Path old = Files.writeString(solo.folder.resolve("old"), "text");
        solo.start();
        solo.stop();
        long syncedIndex = solo.logIndex();
        long bootNanos = TimeUnit.MILLISECONDS.toNanos(SoloFolder.nextMillisecond());
        Path file = solo.folder.resolve("f");
        Path clock = home.resolve("clock");
        await("file timestamps are later than the boot")
                .until(() -> Files.getLastModifiedTime(Files.writeString(clock, "tick"))
                                .to(TimeUnit.NANOSECONDS)
                        > bootNanos);
        switch (origin) {
            case "created" -> Files.writeString(file, "text");
            case "renamed" -> Files.move(old, file);
            default -> solo.peerCreates("f", "text");
        }
        solo.launchAfterPowerLoss(syncedIndex, bootNanos);
        try (OutputStream upload = Files.newOutputStream(solo.folder.resolve("upload"))) {
            upload.write("incomplete".getBytes(StandardCharsets.UTF_8));
            solo.replica().hint(new Hint.Dirty(RelativePath.of("upload"), Hint.Cause.CREATED));
            solo.replica().hint(new Hint.Dirty(RelativePath.of("upload"), Hint.Cause.MODIFIED));
            solo.until(() -> solo.recorded("f") != null);
            assertThat(solo.replica().isRecovered()).isFalse();

            Files.delete(file);
        }
        solo.awaitSettled();

        assertThat(file).doesNotExist();
        assertThat(solo.catalog.<Boolean>read(
                        view -> view.find(RelativePath.of("f")).isEmpty()))
                .isTrue();
    }

    @Test
    void recoveryRebuildsThePreviousVersionOfAnAppendedFile(@TempDir Path other) throws Exception {
        SoloFolder node = new SoloFolder(other);
        node.start();
        // The content is too large for a log entry, so the node cannot restore it from the log.
        String first = "line\n".repeat(10_000);
        Path file = Files.writeString(node.folder.resolve("log"), first);
        node.awaitSettled();
        Files.writeString(file, "more", StandardOpenOption.APPEND);
        node.awaitSettled();
        node.stop();
        Files.delete(node.state.resolve("history/" + SoloFolder.file(first).digest()));

        node.startAfterPowerLoss(0);

        assertThat(Verified.isWhole(node.contents(), SoloFolder.file(first))).isTrue();
        node.close();
    }

    @Test
    void powerLossDoesNotResurrectARemotelyDeletedThumbnailCache(@TempDir Path other) throws Exception {
        SoloFolder node = new SoloFolder(other);
        node.start();
        node.peerCreates("Thumbs.db", "pictures");
        node.awaitSettled();
        node.stop();
        node.peerDeletes("Thumbs.db");
        Files.writeString(node.folder.resolve("Thumbs.db"), "pict");

        node.startAfterPowerLoss(0);

        assertThat(node.files()).isEmpty();
        node.close();
    }
}
