package dev.lockstep.replication.replica.outbound;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.SoloFolder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a folder that is restored from a backup, including extended attributes, while the node keeps its newer
/// folder index.
final class OlderDisksTest {
    private static final Map<String, String> CURRENT =
            Map.of("created", "new", "edited", "new", "kept", "same", "moved/to", "text");
    private static final Map<String, String> OLD =
            Map.of("deleted/file", "old", "edited", "old", "kept", "same", "from", "text");
    private static final HistoryLimits LIMITS = new HistoryLimits(4, 100, 100);

    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void makeBackupAndGoOn() throws Exception {
        solo = new SoloFolder(home, LIMITS);
        Files.createDirectory(solo.folder.resolve("deleted"));
        for (Map.Entry<String, String> file : OLD.entrySet()) {
            Files.writeString(solo.folder.resolve(file.getKey()), file.getValue());
        }
        solo.start();
        solo.pass(Duration.ofSeconds(6));
        solo.stopInOrder();
        copy(solo.folder, home.resolve("backup"));
        solo.start();
        // This test has no peer to download from, so put the content into the local history.
        solo.contents().keepHistory(SoloFolder.file("new").digest(), Bytes.utf8("new"));
        solo.peerCreates("created", "new");
        solo.peerEdits("edited", "new");
        solo.peerMakesDirectory("moved");
        solo.peerMoves("from", "moved/to");
        solo.peerDeletes("deleted/file");
        solo.peerDeletes("deleted");
        solo.awaitSettled();
        solo.pass(Duration.ofSeconds(6));
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private void copy(Path from, Path to) throws Exception {
        Process rsync = new ProcessBuilder("rsync", "-aX", "--checksum", "--delete", from + "/", to.toString())
                .inheritIO()
                .start();
        assertThat(rsync.waitFor()).isZero();
    }

    private void restoreWhileStopped() throws Exception {
        solo.stopInOrder();
        copy(home.resolve("backup"), solo.folder);
    }

    private void assertHalts() throws IOException {
        int proposals = solo.proposals();
        solo.barrier(true);
        solo.pass(Duration.ofSeconds(10));

        assertThat(solo.status().isOlder()).isTrue();
        assertThat(solo.status().deletionsHalted()).contains("resume --restore", "resume --rollback");
        assertThat(solo.proposals()).isEqualTo(proposals);
    }

    @Test
    void nodeProposesNoChangesFromARestoredFolderEvenAfterRestarting() throws Exception {
        restoreWhileStopped();
        solo.launch();
        assertHalts();

        solo.stopInOrder();
        solo.launch();

        assertHalts();
    }

    @Test
    void runningNodeStopsProposingChangesIfABackupOverwritesTheFolder() throws Exception {
        copy(home.resolve("backup"), solo.folder);

        assertHalts();
    }

    @Test
    void restoreOptionBringsAnOutdatedFolderUpToDate() throws Exception {
        restoreWhileStopped();
        long logIndex = solo.logIndex();
        solo.launch();
        assertHalts();

        solo.replica().repairs().restoreMissing();
        solo.awaitSettled();

        assertThat(solo.files()).isEqualTo(CURRENT);
        assertThat(solo.folder.resolve("deleted")).doesNotExist();
        assertThat(solo.logIndex()).isEqualTo(logIndex);
        Files.delete(solo.folder.resolve("created"));
        solo.awaitSettled();
        assertThat(solo.files()).doesNotContainKey("created");
    }

    /// A barrier skips the edit because of the halt, so `sync` must report the halt even if it ends a moment later.
    @Test
    void syncCommandReportsAHaltThatEndsJustAfterItsBarrierHasPassed() throws Exception {
        restoreWhileStopped();
        solo.launch();
        assertHalts();
        Files.writeString(solo.folder.resolve("kept"), "edited during the halt");
        var whole = solo.replica().barrier(true);
        var part = solo.replica().barrier(RelativePath.of("kept"), true);
        solo.until(() -> whole.isDone() && part.isDone());

        solo.replica().repairs().restoreMissing();
        solo.awaitSettled();

        assertThat(whole.join().deletionsHalted()).contains("resume --restore");
        assertThat(part.join().count()).isOne();
    }

    @Test
    void restoringMissingFilesKeepsLocalEdits() throws Exception {
        restoreWhileStopped();
        Files.writeString(solo.folder.resolve("kept"), "edited here");
        Files.writeString(solo.folder.resolve("edited"), "edited on the old version");
        Files.writeString(solo.folder.resolve("deleted/own"), "made here");
        solo.launch();
        assertHalts();

        solo.replica().repairs().restoreMissing();

        solo.awaitSettled();

        assertThat(solo.files())
                .containsAllEntriesOf(Map.of("kept", "edited here", "edited", "new", "deleted/own", "made here"))
                .doesNotContainKey("deleted/file");
        assertThat(solo.conflictCopies())
                .map(Entry::content)
                .containsExactly(SoloFolder.file("edited on the old version"));
    }

    @Test
    void restoringABackupDoesNotUndoADirectoryMove() throws Exception {
        Files.createDirectories(solo.folder.resolve("tree/full"));
        Files.createDirectories(solo.folder.resolve("tree/empty"));
        Files.writeString(solo.folder.resolve("tree/full/file"), "new");
        solo.awaitSettled();
        solo.pass(Duration.ofSeconds(6));
        solo.stopInOrder();
        copy(solo.folder, home.resolve("backup"));
        solo.start();
        solo.peerMoves("tree", "moved/tree");
        solo.peerDeletes("moved/tree/full/file");
        solo.awaitSettled();
        solo.pass(Duration.ofSeconds(6));
        restoreWhileStopped();
        long logIndex = solo.logIndex();
        solo.launch();
        assertHalts();

        solo.replica().repairs().restoreMissing();
        solo.awaitSettled();

        assertThat(solo.folder.resolve("tree")).doesNotExist();
        assertThat(solo.folder.resolve("moved/tree/full")).isEmptyDirectory();
        assertThat(solo.logIndex()).isEqualTo(logIndex);
    }

    /// These files are hard to recognize. The journal does not list the files inside a moved directory, and
    /// restoring a backup gives them new inodes.
    @Test
    void restoringABackupDoesNotUndoMovesMadeOnOtherNodes() throws Exception {
        for (String path :
                List.of("tree/deep/file", "tree/edited", "app/page", "app/style", "next/page", "next/style")) {
            Files.createDirectories(solo.folder.resolve(path).getParent());
            Files.writeString(solo.folder.resolve(path), "at " + path);
        }
        solo.awaitSettled();
        solo.pass(Duration.ofSeconds(6));
        solo.stopInOrder();
        copy(solo.folder, home.resolve("backup"));
        solo.start();
        solo.peerMoves("tree", "renamed");
        solo.peerMoves("app", "previous");
        solo.peerMoves("next", "app");
        solo.awaitSettled();
        solo.pass(Duration.ofSeconds(6));
        Map<String, String> expected = new HashMap<>(solo.files());
        for (String text : expected.values()) {
            solo.contents().keepHistory(SoloFolder.file(text).digest(), Bytes.utf8(text));
        }
        restoreWhileStopped();
        Files.writeString(solo.folder.resolve("tree/edited"), "edited here");
        Files.writeString(solo.folder.resolve("app/style"), "edited on the old version");
        solo.launch();
        assertHalts();

        solo.replica().repairs().restoreMissing();
        solo.awaitSettled();

        Entry copy = solo.conflictCopies().getFirst();
        assertThat(copy.content()).isEqualTo(SoloFolder.file("edited on the old version"));
        expected.putAll(Map.of("tree/edited", "edited here", "app/" + copy.name(), "edited on the old version"));
        assertThat(solo.files()).isEqualTo(expected);
        assertThat(solo.folder.resolve("tree/deep")).doesNotExist();
        assertThat(solo.folder.resolve("next")).doesNotExist();
    }

    @Test
    void newLocalFilesAreKeptWhenMissingFilesAreRestored() throws Exception {
        restoreWhileStopped();
        Files.move(solo.folder.resolve("deleted"), solo.folder.resolve("renamed here"));
        Files.writeString(solo.folder.resolve("renamed here/own"), "made here");
        solo.launch();
        assertHalts();

        solo.replica().repairs().restoreMissing();
        solo.awaitSettled();

        assertThat(solo.files()).containsEntry("renamed here/own", "made here").doesNotContainKey("deleted/file");
    }

    @Test
    void rollbackCommandReplicatesTheFilesRestoredFromABackup() throws Exception {
        restoreWhileStopped();
        solo.launch();
        assertHalts();

        solo.replica().repairs().rollBack();
        solo.awaitSettled();

        assertThat(solo.files()).isEqualTo(OLD);
        assertThat(solo.entry("edited").content()).isEqualTo(SoloFolder.file("old"));
    }

    @Test
    void restoredFolderCatchesUpEvenIfTheFileIndexIsLost() throws Exception {
        restoreWhileStopped();
        solo.records.clear(new byte[0]);

        solo.start();

        assertThat(solo.files()).isEqualTo(CURRENT);
    }

    /// Directories have no history, so they displace only the records of the journal.
    private void overflowJournal() throws IOException {
        long logIndex = solo.logIndex();
        while (solo.catalog.read(Catalog.View::oldestMoment) <= logIndex) {
            solo.peerMakesDirectory("brief");
            solo.peerDeletes("brief");
        }
        solo.awaitSettled();
        solo.pass(Duration.ofSeconds(6));
    }

    @Test
    void historyIdentifiesOutdatedFilesOfASnapshotThatIsOlderThanTheJournal() throws Exception {
        overflowJournal();
        restoreWhileStopped();
        Files.writeString(solo.folder.resolve("kept"), "edited here");
        solo.launch();
        assertHalts();

        solo.replica().repairs().restoreMissing();
        solo.awaitSettled();

        assertThat(solo.files())
                .isEqualTo(Map.of("created", "new", "edited", "new", "kept", "edited here", "moved/to", "text"));
        assertThat(solo.folder.resolve("deleted")).doesNotExist();
    }

    /// A release that is unpacked from an archive has the names, contents and mtimes of the previous release.
    @Test
    void newFileIsKeptIfAnEqualFileWasDeletedInAnotherDirectory() throws Exception {
        restoreWhileStopped();
        Path copy = Files.createDirectory(solo.folder.resolve("next")).resolve("file");
        Files.copy(solo.folder.resolve("deleted/file"), copy, StandardCopyOption.COPY_ATTRIBUTES);
        solo.records.clear(new byte[0]);

        solo.start();

        assertThat(solo.files()).containsEntry("next/file", "old").doesNotContainKey("deleted/file");
    }

    /// Restores the folder as `rsync -a` does on a reinstalled server, which then joins the cluster.
    private void reinstall() throws Exception {
        restoreWhileStopped();
        Files.getFileAttributeView(solo.folder, UserDefinedFileAttributeView.class)
                .delete("lockstep.age");
        solo.records.clear(new byte[0]);
        Files.delete(solo.state
                .resolve("history")
                .resolve(SoloFolder.file("old").digest().toString()));
        solo.beforeStart = FolderReplica::markAsJoiner;
    }

    @Test
    void joiningWithACopyOfAnOldFolderMovesOutdatedFilesToTheHistory() throws Exception {
        reinstall();
        long logIndex = solo.logIndex();

        solo.start();

        assertThat(solo.files()).isEqualTo(CURRENT);
        assertThat(solo.folder.resolve("deleted")).doesNotExist();
        assertThat(solo.logIndex()).isEqualTo(logIndex);
        assertThat(solo.contents().has(SoloFolder.file("old").digest())).isTrue();
    }

    @Test
    void joiningKeepsFilesThatDifferFromEveryOldVersionInContentOrTime() throws Exception {
        reinstall();
        Files.writeString(solo.folder.resolve("edited"), "edited here");
        Files.setLastModifiedTime(solo.folder.resolve("deleted/file"), FileTime.fromMillis(0));

        solo.start();

        assertThat(solo.files()).containsEntry("deleted/file", "old").containsEntry("edited", "new");
        assertThat(solo.conflictCopies()).map(Entry::content).containsExactly(SoloFolder.file("edited here"));
    }

    /// The journal still lists the version, but `lockstep restore` could not bring it back.
    @Test
    void joiningKeepsAnOutdatedFileThatTheHistoryNoLongerRecords() throws Exception {
        for (int edit = 0; edit < LIMITS.perEntryMax(); edit++) {
            solo.peerEdits("edited", "edit " + edit);
        }
        solo.peerEdits("edited", "new");
        solo.awaitSettled();
        reinstall();

        solo.start();

        assertThat(solo.conflictCopies()).map(Entry::content).containsExactly(SoloFolder.file("old"));
    }

    @Test
    void interruptedJoinStillRecognizesOutdatedFiles() throws Exception {
        reinstall();
        solo.launchBehind();
        solo.until(() -> solo.recorded("kept") != null);
        solo.stopInOrder();

        solo.start();

        assertThat(solo.files()).isEqualTo(CURRENT);
    }

    @Test
    void offlineEditIsNotMistakenForARestoreFromBackup() throws Exception {
        solo.stopInOrder();
        Files.writeString(solo.folder.resolve("edited"), "old");

        solo.start();

        assertThat(solo.entry("edited").content()).isEqualTo(SoloFolder.file("old"));
    }
}
