package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests lock files and other generated files. In most tests, two people open a document at the same time, and
/// the lock file from the other node is committed first.
final class LockFilesTest {
    private static final String LOCK = ".~lock.plan.odt#";

    @TempDir
    private Path home;

    private SoloFolder solo;
    private Path file;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        file = solo.folder.resolve(LOCK);
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void concurrentlyCreatedLockFilesCauseNoConflictCopy() throws Exception {
        openAtTheSameTime();
        solo.awaitSettled();
        assertThat(solo.files()).isEqualTo(Map.of(LOCK, "theirs"));
        assertThat(solo.conflictCopies()).isEmpty();
    }

    @Test
    void localLockFileIsAcceptedAfterTheRemoteLockFileIsDeleted() throws Exception {
        CompletableFuture<Void> held = openButHold();
        solo.peerCreates(LOCK, "theirs");
        solo.peerDeletes(LOCK);
        held.complete(null);
        solo.awaitSettled();
        assertThat(solo.files()).isEqualTo(Map.of(LOCK, "ours"));
        assertThat(entry().orElseThrow().content()).isEqualTo(SoloFolder.file("ours"));
    }

    @Test
    void noLockFileRemainsAfterBothUsersCloseTheDocument() throws Exception {
        openAtTheSameTime();
        Files.delete(file);
        solo.awaitSettled();
        solo.peerDeletes(LOCK);
        solo.awaitSettled();
        assertThat(solo.files()).isEmpty();
        assertThat(entry()).isEmpty();
    }

    @Test
    void remoteEditWinsALockFileConflict() throws Exception {
        Files.writeString(file, "ours");
        solo.awaitSettled();
        CompletableFuture<Void> held = solo.holdProposals();
        int before = solo.proposals();
        Files.writeString(file, "ours, again");
        solo.replica().hint(new Hint.Dirty(RelativePath.of(LOCK), Hint.Cause.CLOSED));
        solo.until(() -> solo.proposals() > before);
        solo.peerEdits(LOCK, "theirs");
        held.complete(null);
        solo.awaitSettled();
        assertThat(solo.files()).isEqualTo(Map.of(LOCK, "theirs"));
        assertThat(solo.conflictCopies()).isEmpty();
        int proposals = solo.proposals();
        solo.awaitSettled();
        assertThat(solo.proposals()).isEqualTo(proposals);
    }

    /// The cluster rejects this node's lock file while the node is down. After the restart, only the folder index
    /// shows that the proposal was sent.
    @Test
    void remoteLockFileReplacesARejectedLocalLockFileAfterARestart() throws Exception {
        CompletableFuture<Void> held = openButHold();
        solo.peerCreates(LOCK, "theirs");
        solo.stop();
        long decided = solo.logIndex();
        held.complete(null);
        solo.until(() -> solo.logIndex() > decided);
        solo.startWithLog();
        assertThat(solo.files()).isEqualTo(Map.of(LOCK, "theirs"));
        assertThat(solo.conflictCopies()).isEmpty();
    }

    /// CVS backup files have names that resemble lock files, but they contain a user's work.
    @Test
    void cvsBackupIsNotMistakenForALockFile() throws Exception {
        CompletableFuture<Void> held = solo.holdProposals();
        int before = solo.proposals();
        Files.writeString(solo.folder.resolve(".#notes.txt.1.4"), "ours");
        solo.replica().hint(new Hint.Dirty(RelativePath.of(".#notes.txt.1.4"), Hint.Cause.CLOSED));
        solo.until(() -> solo.proposals() > before);
        solo.peerCreates(".#notes.txt.1.4", "theirs");
        held.complete(null);
        solo.awaitSettled();
        assertThat(solo.files()).hasSize(2).containsValues("ours", "theirs");
    }

    private void openAtTheSameTime() throws Exception {
        CompletableFuture<Void> held = openButHold();
        solo.peerCreates(LOCK, "theirs");
        held.complete(null);
    }

    private CompletableFuture<Void> openButHold() throws IOException {
        CompletableFuture<Void> held = solo.holdProposals();
        int before = solo.proposals();
        Files.writeString(file, "ours");
        solo.replica().hint(new Hint.Dirty(RelativePath.of(LOCK), Hint.Cause.CLOSED));
        solo.until(() -> solo.proposals() > before);
        return held;
    }

    private Optional<Entry> entry() {
        return solo.catalog.read(view -> view.find(RelativePath.of(LOCK)));
    }

    private void saveAtTheSameTime(String path, Callable<?> saving) throws Exception {
        CompletableFuture<Void> held = solo.holdProposals();
        int before = solo.proposals();
        saving.call();
        solo.replica().hint(new Hint.Dirty(RelativePath.of(path), Hint.Cause.CLOSED));
        solo.until(() -> solo.proposals() > before);
        solo.peerCreates(path, "theirs");
        held.complete(null);
        solo.awaitSettled();
    }

    @Test
    void userCanAddAndOverridePatternsForGeneratedFiles() throws Exception {
        Files.writeString(solo.folder.resolve(".lockstepgenerated"), "\uFEFFsitemap.xml\r\n!Thumbs.db\r\n");
        Files.writeString(solo.folder.resolve("plan.dwg"), "drawing");
        solo.awaitSettled();

        for (String path : List.of("sitemap.xml", "Thumbs.db", ".DS_Store", "plan.dwl2", "~$part.SLDPRT")) {
            saveAtTheSameTime(path, () -> Files.writeString(solo.folder.resolve(path), "ours"));
            assertThat(solo.files()).containsEntry(path, "theirs");
        }

        assertThat(solo.conflictCopies())
                .singleElement()
                .matches(copy -> copy.name().toString().startsWith("Thumbs"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "orders.dwl",
                "cap64.elc",
                "templates_c/.htaccess",
                "storage/framework/views/.gitignore",
                "__pycache__/notes.txt"
            })
    void ordinaryFilesAreNotMistakenForGeneratedFiles(String path) throws Exception {
        Files.createDirectories(solo.folder.resolve(path).getParent());
        solo.awaitSettled();
        saveAtTheSameTime(path, () -> Files.writeString(solo.folder.resolve(path), "ours"));
        assertThat(solo.files()).hasSize(2).containsValues("ours", "theirs");
    }

    /// A swap file may contain the only copy of unsaved text.
    @Test
    void versionHistoryKeepsAVimSwapFileThatLosesAConflict() throws Exception {
        RelativePath path = RelativePath.of(".notes.txt.swp");
        saveAtTheSameTime(".notes.txt.swp", () -> Files.writeString(solo.folder.resolve(".notes.txt.swp"), "ours"));

        assertThat(solo.files()).isEqualTo(Map.of(".notes.txt.swp", "theirs"));
        HistoryRecord newest =
                solo.catalog.read(view -> view.versions(path).records().getFirst());
        assertThat(newest.what()).isEqualTo(HistoryRecord.What.DROPPED);
        assertThat(newest.state().orElseThrow().content()).isEqualTo(SoloFolder.file("ours"));
        assertThat(solo.names("history"))
                .contains(SoloFolder.file("ours").digest().toString());
        JournalLine line = solo.catalog.read(view -> view.journal(0, 9).getLast());
        assertThat(List.of(line.what(), line.path())).containsExactly(JournalLine.What.DROPPED, path);
    }

    @Test
    void cacheFileGetsNoConflictCopyAfterConcurrentAtomicSaves() throws Exception {
        Path temporary =
                Files.createDirectory(solo.folder.resolve("templates_c")).resolve("wrt6a1");
        Files.writeString(temporary, "ours");
        solo.awaitSettled();

        saveAtTheSameTime("templates_c/page.php", () -> Files.move(temporary, temporary.resolveSibling("page.php")));

        assertThat(solo.files()).isEqualTo(Map.of("templates_c/page.php", "theirs"));
    }
}
