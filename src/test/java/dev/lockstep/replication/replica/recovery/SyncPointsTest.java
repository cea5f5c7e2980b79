package dev.lockstep.replication.replica.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.content.ContentStore;
import dev.lockstep.disk.content.InlineContents;
import dev.lockstep.disk.content.UndoneFiles;
import dev.lockstep.disk.folder.Durability;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Location;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.replica.FaultyRoot;
import dev.lockstep.replication.replica.SoloFolder;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.Differences;
import dev.lockstep.replication.replica.core.FolderStores;
import dev.lockstep.replication.replica.core.OutgoingChanges;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.Observation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that every file content is on disk before a checkpoint (sync point) allows the Raft log to be truncated.
final class SyncPointsTest {

    @TempDir
    private Path home;

    private SoloFolder solo;
    private final FaultyRoot.Faults faults = new FaultyRoot.Faults();

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        solo.seen = root -> FaultyRoot.of(root, faults);
    }

    @AfterEach
    void close() throws Exception {
        faults.clear();
        solo.close();
    }

    @Test
    void receivedFileVersionsAreKeptEvenIfTheTargetPathIsUnwritable() throws Exception {
        solo.start();
        new ProcessBuilder("mkfifo", solo.folder.resolve("f").toString())
                .start()
                .waitFor();
        peerCreates("f", "one");
        solo.peerEdits("f", "two");
        syncPoint();
        assertThat(solo.names("staged")).containsExactly(digest("two"));
        assertThat(solo.names("history")).containsExactly(digest("one"));
        for (int i = 0; i < 20; i++) {
            // Each scan of the path causes another attempt to write the file to the folder.
            solo.barrier(true);
            assertThat(solo.names("staged")).containsExactly(digest("two"));
        }

        Files.delete(solo.folder.resolve("f"));
        solo.awaitSettled();
        assertThat(solo.files()).containsEntry("f", "two");
        assertThat(solo.names("staged")).isEmpty();
    }

    @Test
    void receivedFileIsWrittenOnceTheDiskHasSpaceAgain() throws Exception {
        solo.start();
        faults.set("renameOut", Errno.NO_SPACE);
        peerCreates("f", "one");
        syncPoint();
        int met = faults.met();
        solo.until(() -> faults.met() > met + 2);
        faults.clear();

        solo.awaitSettled();
        assertThat(solo.files()).containsEntry("f", "one");
    }

    @Test
    void locallyOverwrittenVersionIsSavedToTheHistory() throws Exception {
        Path file = solo.folder.resolve("f");
        Files.writeString(file, "one");
        solo.start();
        Files.writeString(file, "edited since");
        syncPoint();
        assertThat(solo.names("history")).containsExactly(digest("one"));
    }

    @Test
    void checkpointMakesNoExtraCopiesOfFilesAlreadyInTheFolder() throws Exception {
        Files.writeString(solo.folder.resolve("f"), "one");
        solo.start();
        peerCreates("g", "two");
        solo.awaitSettled();
        syncPoint();
        assertThat(solo.names("history")).isEmpty();
        assertThat(solo.names("staged")).isEmpty();
    }

    /// An entry stays in the backlog for a short time after it was written to the folder. The checkpoint must not
    /// conclude that the content still has to be staged.
    @Test
    void checkpointMakesNoExtraCopyOfANewlyWrittenFile() throws Exception {
        solo.start();
        peerCreates("f", "one");
        solo.awaitSettled();
        Bytes bytes = Bytes.utf8("one");
        Digest digest = Digest.of(bytes);
        InlineContents inline = solo.contents().inline();
        inline.add(digest, bytes, 1);
        inline.placed(digest, solo.index.byContent(digest, 1).getFirst().inode());

        HeapBounds bounds = new HeapBounds(solo.index.workspace(), 8192, HeapBudget.LOCAL_CHANGES.bytes());
        OutgoingChanges outgoing = new OutgoingChanges(solo.index, bounds);
        Observation observation = outgoing.observation();
        Backlog backlog = new Backlog(solo.catalog, solo.index, outgoing, System::nanoTime);
        backlog.found(new Differences.Page(List.of(), List.of(), List.of(), Map.of(), true));
        backlog.incoming().changed(solo.index.byContent(digest, 1).getFirst().id());
        backlog.handled(1);
        Background here = new Background(Runnable::run, Runnable::run);
        try (FolderRoot root = NativeFolderRoot.open(solo.folder)) {
            FolderStores stores = new FolderStores(
                    solo.catalog,
                    solo.index,
                    root,
                    new Location(root, ContentStore.STAGED, false),
                    solo.contents(),
                    new UndoneFiles(root, root, solo.contents(), InstantSource.system()),
                    new Durability(List.of(root), System::nanoTime, () -> {}, solo.lostWrites::set));
            SyncPoints.Notes notes = new SyncPoints.Notes(
                    new FolderAge(stores, "solo", SoloFolder.SELF), new WaitingChanges(solo.index, observation));
            SyncPoints points = new SyncPoints(stores, notes, backlog, () -> true, here, System::nanoTime);
            CompletableFuture<Void> done = points.request(1);

            points.step(System.nanoTime());

            assertThat(done).isCompleted();
        }
        assertThat(solo.names("staged")).isEmpty();
        assertThat(solo.names("history")).isEmpty();
    }

    /// The kernel reports lost writes only once. A later syncfs succeeds although the data is gone, so the node
    /// must not trust it.
    @Test
    void failedSyncfsPreventsAllLaterCheckpoints() throws Exception {
        Files.writeString(solo.folder.resolve("f"), "one");
        solo.start();
        faults.set("syncfs", Errno.DEVICE_FAILED);
        long logIndex = solo.catalog.appliedIndex();
        assertThat(solo.ended(solo.replica().syncPoint(logIndex))).isCompletedExceptionally();
        assertThat(solo.lostWrites.get()).hasMessageContaining("the device failed");

        faults.clear();
        assertThat(solo.ended(solo.replica().syncPoint(logIndex))).isCompletedExceptionally();
        assertThat(solo.replica().isSyncingFailing()).isTrue();
        assertThat(solo.syncedIndex).hasValueLessThan(logIndex);
    }

    /// After a failed sync to disk, the node has to exit and restart. A restart does not help while the disk is
    /// full, so the node exits only after syncs have succeeded again for ten minutes.
    @Test
    void nodeDoesNotExitOnFsyncErrorsWhileTheDiskIsFull() throws Exception {
        Files.writeString(solo.folder.resolve("f"), "one");
        solo.start();
        faults.set("syncfs", Errno.NO_SPACE);
        long logIndex = solo.catalog.appliedIndex();
        assertThat(solo.ended(solo.replica().syncPoint(logIndex))).isCompletedExceptionally();
        solo.pass(Duration.ofHours(1));
        assertThat(solo.ended(solo.replica().syncPoint(logIndex))).isCompletedExceptionally();
        faults.clear();
        assertThat(solo.ended(solo.replica().syncPoint(logIndex))).isCompletedExceptionally();
        assertThat(solo.lostWrites.get()).isNull();

        solo.pass(Duration.ofMinutes(11));
        assertThat(solo.ended(solo.replica().syncPoint(logIndex))).isCompletedExceptionally();
        assertThat(solo.lostWrites.get()).hasMessageContaining("no space left");
    }

    @Test
    void failedFileWriteDoesNotPreventLaterCheckpoints() throws Exception {
        solo.start();
        new ProcessBuilder("mkfifo", solo.folder.resolve("f").toString())
                .start()
                .waitFor();
        faults.set("createExclusive", Errno.NO_SPACE);
        peerCreates("f", "one");
        solo.peerEdits("f", "two");
        assertThat(solo.ended(solo.replica().syncPoint(solo.catalog.appliedIndex())))
                .isCompletedExceptionally();
        faults.clear();
        syncPoint();
        assertThat(solo.names("history")).containsExactly(digest("one"));
    }

    @Test
    void nodeCheckpointsTheFolderAutomaticallyAfterARaftCommit() throws Exception {
        Files.writeString(solo.folder.resolve("f"), "one");
        solo.start();
        solo.until(() -> solo.syncedIndex.get() == solo.catalog.appliedIndex());
    }

    private void syncPoint() {
        solo.answer(solo.replica().syncPoint(solo.catalog.appliedIndex()));
    }

    private void peerCreates(String name, String content) {
        solo.peerCommits(
                new Change.Put(
                        new EntryPath(List.of(), Name.of(name)),
                        Optional.empty(),
                        Revision.NONE,
                        SoloFolder.file(content),
                        new Attributes(0644, 1_000_000_000L)),
                content);
    }

    private static String digest(String content) {
        return Digest.of(Bytes.utf8(content)).toString();
    }
}
