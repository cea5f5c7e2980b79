package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a missing file is deleted on other nodes only if it is certain that someone deleted it on this
/// node.
class DeletionProofTest {
    private static final String RESUME = "lockstep resume --deletions";

    @TempDir
    Path home;

    private SoloFolder solo;

    @BeforeEach
    void open() throws IOException {
        solo = new SoloFolder(home);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private void makeFiles(String directory, int count) throws IOException {
        Path made = Files.createDirectories(solo.folder.resolve(directory));
        for (int i = 0; i < count; i++) {
            Files.writeString(made.resolve("f" + i), "content " + i);
        }
    }

    private void removeFiles(String directory, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            Files.delete(solo.folder.resolve(directory).resolve("f" + i));
        }
    }

    private void sendDeletionEvents(String directory, int count) {
        for (int i = 0; i < count; i++) {
            solo.replica().hint(new Hint.Dirty(RelativePath.of(directory + "/f" + i), Hint.Cause.DELETED));
        }
    }

    private long entries() {
        return solo.catalog.read(view -> view.entries());
    }

    /// Waits until a full scan has ended, whatever its result.
    private void scan() {
        solo.barrier(true);
    }

    private void awaitHalt(String reason) {
        solo.untilAsserted(() -> {
            scan();
            assertThat(solo.status().deletionsHalted()).contains(reason);
        });
    }

    private void awaitEntries(long count) {
        solo.untilAsserted(() -> {
            solo.awaitSettled();
            assertThat(entries()).isEqualTo(count);
        });
        assertThat(solo.status().deletionsHalted()).isNull();
    }

    @Test
    void nodeStopsReplicatingDeletionsIfAScanFindsMostFilesMissing() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        awaitHalt(RESUME);
        assertThat(entries()).isEqualTo(201);
        scan();
        assertThat(entries()).isEqualTo(201);
        solo.replica().repairs().resumeDeletions();
        awaitEntries(51);
    }

    @Test
    void syncCommandWaitsForDeletionsThatAreResumedWhileItWaits() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        awaitHalt(RESUME);
        CompletableFuture<Void> held = solo.holdProposals();
        int before = solo.proposals();
        Files.writeString(solo.folder.resolve("saved"), "before the sync");
        CompletableFuture<Long> entriesAfterSync = solo.replica().barrier(true).thenApply(_ -> entries());
        solo.until(() -> solo.proposals() > before);
        solo.pass(Duration.ofSeconds(1));

        solo.replica().repairs().resumeDeletions();
        held.complete(null);

        assertThat(solo.answer(entriesAfterSync)).isEqualTo(52);
    }

    /// The scan does not visit the files in a missing directory one by one. They still have to be included in the
    /// number of missing files.
    @Test
    void deletionsAreNotReplicatedIfLargeDirectoriesAreMissing() throws Exception {
        makeFiles("a", 100);
        makeFiles("b", 100);
        makeFiles("c", 40);
        solo.start();
        for (String directory : new String[] {"a", "b"}) {
            removeFiles(directory, 100);
            Files.delete(solo.folder.resolve(directory));
        }
        awaitHalt("202 of 243 entries are missing");
        assertThat(entries()).isEqualTo(243);
    }

    @Test
    void deletionsAreNotReplicatedIfMostFilesAreMissingAtStartup() throws Exception {
        makeFiles("d", 200);
        solo.start();
        solo.stop();
        removeFiles("d", 150);
        solo.launch();
        awaitHalt(RESUME);
        assertThat(entries()).isEqualTo(201);
    }

    /// An API request scans the requested path immediately, so the request can find the directory missing before
    /// the first scan does.
    @Test
    void apiRequestDoesNotBypassTheMassDeletionCheck() throws Exception {
        makeFiles("d", 200);
        solo.start();
        solo.stop();
        Files.move(solo.folder.resolve("d"), home.resolve("aside"));
        Entry file = solo.entry("d/f0");
        Change delete = new Change.Delete(file.id(), file.revision(), solo.entryPath("d/f0"));
        solo.launch();
        var _ = solo.ended(solo.replica().propose(List.of(RelativePath.of("d/f0")), delete, Optional.empty(), ""));
        scan();
        assertThat(entries()).isEqualTo(200);
        assertThat(solo.status().deletionsHalted()).contains(RESUME);
    }

    /// This simulates a restore from a backup that has created the directories but only a few of the files.
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void deletionsAreNotReplicatedAutomaticallyAfterAnIncompleteBackupRestore(boolean isOnPurpose) throws Exception {
        solo.start();
        solo.peerMakesDirectory("d");
        solo.peerMakesDirectory("d/in");
        for (int i = 0; i < 200; i++) {
            solo.peerCreates("d/in/f" + i, "content 0");
        }
        solo.awaitSettled();
        solo.stop();
        Files.move(solo.folder.resolve("d"), home.resolve("aside"));
        makeFiles("d/in", 10);
        solo.launch();
        solo.pass(Duration.ofSeconds(5));
        scan();
        assertThat(entries()).isEqualTo(202);
        assertThat(solo.status().deletionsHalted()).startsWith("190 of 202 entries are missing");
        if (isOnPurpose) {
            solo.replica().repairs().resumeDeletions();
        } else {
            solo.replica().repairs().restoreMissing();
        }
        awaitEntries(isOnPurpose ? 12 : 202);
        assertThat(solo.files()).hasSize(isOnPurpose ? 10 : 200);
    }

    @Test
    void replacingFilesWithCopiesIsNotMistakenForAMassDeletion() throws Exception {
        makeFiles("d/in", 200);
        solo.start();
        solo.stop();
        Files.move(solo.folder.resolve("d"), home.resolve("aside"));
        makeFiles("d/in", 199);
        solo.launch();
        awaitCatalog(201);
    }

    @Test
    void massDeletionIsReplicatedIfInotifyReportsItDuringStartup() throws Exception {
        makeFiles("d", 200);
        solo.start();
        solo.stop();
        solo.launch();
        removeFiles("d", 150);
        sendDeletionEvents("d", 150);
        awaitCatalog(51);
    }

    /// A node without inotify watches scans every ten seconds. Such a scan finds the missing files again before
    /// their deletions are committed.
    @Test
    void massDeletionNeedsToBeConfirmedOnlyOnce() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        awaitHalt(RESUME);
        CompletableFuture<Void> mayCommit = solo.holdProposals();
        solo.replica().repairs().resumeDeletions();
        solo.turn();
        solo.replica().hint(new Hint.Unwatched());
        assertThat(solo.status().deletionsHalted()).isNull();
        mayCommit.complete(null);
        awaitCatalog(51);
    }

    @Test
    void deletionsAreReplicatedIfTheyStayBelowTheMassDeletionThreshold() throws Exception {
        makeFiles("many", 250);
        solo.start();
        removeFiles("many", 120);
        awaitEntries(131);
        for (int i = 120; i < 220; i++) {
            Files.delete(solo.folder.resolve("many/f" + i));
        }
        awaitEntries(31);
    }

    /// This simulates a scan that runs while a directory is being renamed, and finds neither the old nor the new
    /// name. The test requests no further scan, so the node has to scan again by itself.
    @Test
    void massDeletionGuardClearsItselfWhenTheMissingFilesReappear() throws Exception {
        makeFiles("d", 200);
        solo.start();
        Path aside = Files.move(solo.folder.resolve("d"), home.resolve("aside"));
        scan();
        assertThat(solo.status().deletionsHalted()).contains(RESUME);
        Files.move(aside, solo.folder.resolve("d"));
        solo.until(() -> solo.status().deletionsHalted() == null);
        assertThat(entries()).isEqualTo(201);
    }

    @Test
    void nodeUnblocksFileDeletionsOnceTheMissingFilesReappear() throws Exception {
        makeFiles("d", 200);
        solo.start();
        Path aside = Files.move(solo.folder.resolve("d"), home.resolve("aside"));
        awaitHalt(RESUME);
        Files.move(aside, solo.folder.resolve("d"));
        awaitEntries(201);
    }

    /// The inotify queue may overflow while an administrator is restoring lost files. The node must not conclude
    /// that it merely missed the deletion events of the files that are still missing.
    @Test
    void deletionsStayHaltedAfterTheInotifyQueueOverflows() throws Exception {
        makeFiles("d", 200);
        solo.start();
        solo.stop();
        removeFiles("d", 150);
        solo.launch();
        awaitHalt(RESUME);
        solo.replica().hint(new Hint.EverythingDirty("overflow"));
        solo.barrier(false);
        scan();
        assertThat(solo.status().deletionsHalted()).contains(RESUME);
        assertThat(entries()).isEqualTo(201);
    }

    /// The test simulates an inotify overflow as soon as the scan finds the first file missing. There are many
    /// files, so the scan is still running then.
    @Test
    void massDeletionIsReplicatedEvenIfInotifyOverflowsDuringTheScan() throws Exception {
        makeFiles("d", 1000);
        onceMissed("d/f0", () -> solo.replica().hint(new Hint.EverythingDirty("overflow")));
        solo.start();
        removeFiles("d", 700);
        scan();
        assertThat(solo.status().deletionsHalted()).isNull();
        awaitCatalog(301);
    }

    /// The files were deleted while the node was stopped. An inotify overflow during the first scan therefore
    /// does not prove that a user deleted them on purpose.
    @Test
    void inotifyOverflowDoesNotBypassTheMassDeletionCheckAtStartup() throws Exception {
        makeFiles("d", 200);
        solo.start();
        solo.stop();
        loseEventsOnceMissed("d/f6");
        removeFiles("d", 150);
        solo.launch();
        awaitHalt(RESUME);
        assertThat(entries()).isEqualTo(201);
    }

    /// Restoring some of the missing files does not permit the deletion of the rest.
    @Test
    void massDeletionStaysBlockedUntilAllMissingFilesAreRestored() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        awaitHalt(RESUME);
        makeFiles("d", 100);
        solo.untilAsserted(() -> {
            scan();
            assertThat(solo.status().missing()).isEqualTo(50);
            assertThat(solo.status().haltCode()).isEqualTo(ErrorCode.FILES_MISSING);
        });
        assertThat(entries()).isEqualTo(201);
        makeFiles("d", 150);
        awaitEntries(201);
    }

    @Test
    void missingFilesCanBeRestoredFromTheClusterInsteadOfDeleted() throws Exception {
        solo.start();
        solo.peerMakesDirectory("d");
        for (int file = 0; file < 120; file++) {
            solo.peerCreates("d/f" + file, "text");
        }
        solo.peerCreates("stays", "text");
        solo.awaitSettled();
        Files.move(solo.folder.resolve("d"), solo.state.resolve("lost"));
        awaitHalt(RESUME);

        solo.replica().repairs().restoreMissing();

        solo.until(() -> solo.status().deletionsHalted() == null);
        solo.awaitSettled();
        assertThat(solo.files()).hasSize(121);
        assertThat(solo.proposals()).isZero();
    }

    /// A user runs `mv d t; mkdir d; mv t d/in`. The scan sees the final state before all inotify events have
    /// arrived.
    @Test
    void scanDoesNotMistakeADirectoryMoveForADeletion() throws Exception {
        makeFiles("d", 1);
        CompletableFuture<Void> drained = new CompletableFuture<>();
        solo.start();
        EntryId file = entryAt("d/f0");
        CompletableFuture<Void> isAwaited = new CompletableFuture<>();
        solo.drain = () -> {
            isAwaited.complete(null);
            return drained;
        };
        Path aside = Files.move(solo.folder.resolve("d"), solo.folder.resolve("t"));
        Files.move(aside, Files.createDirectory(solo.folder.resolve("d")).resolve("in"));
        solo.replica().hint(new Hint.Moved(RelativePath.of("d"), RelativePath.of("t")));
        assertThat(solo.ended(isAwaited)).isCompleted();
        solo.replica().hint(new Hint.DirtySubtree(RelativePath.of("d")));
        drained.complete(null);
        awaitEntries(3);
        assertThat(entryAt("d/in/f0")).isEqualTo(file);
    }

    private EntryId entryAt(String path) {
        return solo.catalog.read(
                view -> view.find(RelativePath.of(path)).orElseThrow().id());
    }

    @Test
    void massDeletionIsReplicatedIfInotifyReportsTheDeletedFiles() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        sendDeletionEvents("d", 150);
        awaitCatalog(51);
    }

    /// This simulates a large directory that is being deleted while the folder is scanned.
    @Test
    void haltedFileDeletionsResumeWhenTheirInotifyEventsArrive() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        awaitHalt(RESUME);
        sendDeletionEvents("d", 150);
        awaitCatalog(51);
    }

    /// This happens, for example, if a directory with 100,000 files is deleted during a periodic scan.
    @Test
    void massDeletionIsReplicatedEvenIfInotifyOverflowsDuringAScan() throws Exception {
        makeFiles("d", 200);
        // The scan reaches `d/f6` late. By then it has already noticed more than 100 of the 150 deletions.
        loseEventsOnceMissed("d/f6");
        solo.start();
        removeFiles("d", 150);
        scan();
        assertThat(solo.status().deletionsHalted()).isNull();
        awaitCatalog(51);
    }

    @Test
    void massDeletionIsReplicatedDespiteAnInotifyQueueOverflow() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        solo.replica().hint(new Hint.EverythingDirty("overflow"));
        awaitCatalog(51);
    }

    /// Waits until the catalog has `count` entries. This method requests no scan, because a scan could halt
    /// deletions.
    private void awaitCatalog(long count) {
        solo.until(() -> entries() == count);
        assertThat(solo.status().deletionsHalted()).isNull();
    }

    @Test
    void massDeletionIsNotReplicatedIfInotifyWasNotWatchingTheFolder() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        solo.replica().hint(new Hint.Unwatched());
        solo.until(() -> solo.status().deletionsHalted() != null);
        assertThat(entries()).isEqualTo(201);
    }

    /// While deletions are halted, no deletion is proposed, even if inotify has reported it.
    @Test
    void newDeletionsAreNotCommittedWhileDeletionsAreHalted() throws Exception {
        makeFiles("d", 200);
        solo.start();
        removeFiles("d", 150);
        awaitHalt(RESUME);
        Files.delete(solo.folder.resolve("d/f199"));
        solo.replica().hint(new Hint.Dirty(RelativePath.of("d/f199"), Hint.Cause.DELETED));
        solo.barrier(false);
        assertThat(entries()).isEqualTo(201);
        assertThat(solo.status().deletionsHalted()).contains(RESUME);
        solo.replica().repairs().resumeDeletions();
        awaitEntries(50);
    }

    @Test
    void deletionsAreNotReplicatedWhileTheFolderMarkerFileIsMissing() throws Exception {
        makeFiles("d", 5);
        solo.start();
        Path marker = solo.folder.resolve(".lockstep");
        Path aside = Files.move(marker, home.resolve("marker"));
        removeFiles("d", 1);
        awaitHalt("marker");
        assertThat(entries()).isEqualTo(6);
        Files.move(aside, marker);
        awaitEntries(5);
    }

    /// While deletions are halted, the overwritten file stays in the catalog. The rename that reuses its name
    /// therefore has to wait too.
    @Test
    void replacingAFileCausesNoConflictWhileDeletionReplicationIsPaused() throws Exception {
        makeFiles("d", 5);
        solo.start();
        Path marker = solo.folder.resolve(".lockstep");
        Path aside = Files.move(marker, home.resolve("marker"));
        Files.move(solo.folder.resolve("d/f1"), solo.folder.resolve("d/f0"), StandardCopyOption.REPLACE_EXISTING);
        Files.move(solo.folder.resolve("d/f3"), solo.folder.resolve("d/f2"), StandardCopyOption.REPLACE_EXISTING);
        Files.writeString(solo.folder.resolve("d/f3"), "new");
        awaitHalt("marker");
        Files.move(aside, marker);
        awaitEntries(5);
        assertThat(solo.conflictCopies()).isEmpty();
        assertThat(solo.files()).containsOnlyKeys("d/f0", "d/f2", "d/f3", "d/f4");
        assertThat(solo.files()).containsEntry("d/f0", "content 1");
    }

    @Test
    void deletionsAreNotReplicatedIfTheFolderRootIsReplaced() throws Exception {
        makeFiles("d", 5);
        solo.start();
        Path aside = Files.move(solo.folder, home.resolve("aside"));
        Files.createDirectory(solo.folder);
        Files.delete(aside.resolve("d/f0"));
        awaitHalt("not in its place");
        assertThat(entries()).isEqualTo(6);
        Files.delete(solo.folder);
        Files.createSymbolicLink(solo.folder, Files.createDirectory(home.resolve("empty")));
        awaitHalt("not in its place");
        Files.delete(solo.folder);
        Files.move(aside, solo.folder);
        awaitEntries(5);
    }

    @Test
    void unreadableFilesAreNotTreatedAsDeleted() throws Exception {
        FaultyRoot.Faults faults = new FaultyRoot.Faults();
        solo.seen = root -> FaultyRoot.of(root, faults);
        makeFiles("d", 5);
        solo.start();
        for (String operation : new String[] {"list", "stat"}) {
            for (Errno errno : new Errno[] {Errno.PERMISSION, Errno.DEVICE_FAILED}) {
                int metBefore = faults.met();
                faults.set(operation, errno);
                var scanned = solo.replica().barrier(true);
                solo.until(() -> faults.met() > metBefore);
                faults.clear();
                solo.answer(scanned);
                assertThat(entries()).isEqualTo(6);
            }
        }
        removeFiles("d", 1);
        awaitEntries(5);
    }

    /// The marker file `.lockstep` disappears after the scan has found a file missing, but before the deletion is
    /// proposed.
    @Test
    void nodeHaltsDeletionsIfTheLockstepMarkerFileDisappearsAfterAScan() throws Exception {
        makeFiles("d", 5);
        Path marker = solo.folder.resolve(".lockstep");
        Path aside = home.resolve("marker");
        boolean[] isArmed = {false};
        Action action = () -> {
            if (isArmed[0] && Files.exists(marker)) {
                Files.move(marker, aside);
            }
        };
        solo.seen = root -> root.location().equals(solo.folder) ? whenMissed(root, "d/f0", action) : root;
        solo.start();
        removeFiles("d", 1);
        isArmed[0] = true;
        scan();
        assertThat(solo.status().deletionsHalted()).contains("marker");
        assertThat(entries()).isEqualTo(6);
        isArmed[0] = false;
        Files.move(aside, marker);
        awaitEntries(5);
    }

    /// Makes the event queue overflow when the scan finds the path missing.
    private void loseEventsOnceMissed(String path) {
        onceMissed(path, () -> {
            for (int i = 0;
                    i < HeapBudget.EVENTS.bytes() / RelativePath.of("other").heapBytes();
                    i++) {
                solo.replica().hint(new Hint.Dirty(RelativePath.of("other"), Hint.Cause.DELETED));
            }
        });
    }

    private void onceMissed(String path, Action action) {
        boolean[] isDone = {false};
        Action once = () -> {
            if (!isDone[0]) {
                isDone[0] = true;
                action.run();
            }
        };
        solo.seen = root -> root.location().equals(solo.folder) ? whenMissed(root, path, once) : root;
    }

    private interface Action {
        void run() throws IOException;
    }

    /// Wraps a folder root so that `action` runs whenever a stat call finds that the path does not exist.
    private static FolderRoot whenMissed(FolderRoot root, String path, Action action) {
        RelativePath missed = RelativePath.of(path);
        return (FolderRoot) Proxy.newProxyInstance(
                FolderRoot.class.getClassLoader(), new Class<?>[] {FolderRoot.class}, (proxy, method, arguments) -> {
                    @Nullable Object result;
                    try {
                        result = method.invoke(root, arguments);
                    } catch (InvocationTargetException thrown) {
                        throw thrown.getCause();
                    }
                    boolean isMissed = method.getName().equals("stat") && missed.equals(arguments[0]);
                    if (isMissed && !(result instanceof Stamp)) {
                        action.run();
                    }
                    return result;
                });
    }
}
