package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.RelativePath;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that an edit stays at its path when another node discards the file at the same time.
final class RecycleBinTest {
    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void start() throws IOException {
        solo = new SoloFolder(home);
        Files.createDirectory(solo.folder.resolve("sales"));
        Files.writeString(solo.folder.resolve("sales/offer"), "old");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ".recycle/ann/offer",
                "#recycle/offer",
                ".Trash-1000/files/offer",
                "$RECYCLE.BIN/S-1/$R1",
                "sales/D0071B4B.tmp"
            })
    void localEditDoesNotFollowADiscardedFile(String discarded) throws Exception {
        CompletableFuture<Void> released = solo.holdProposals();
        Files.writeString(solo.folder.resolve("sales/offer"), "new");

        peerDiscards("sales/offer", discarded);
        released.complete(null);

        awaitFiles(Map.of("sales/offer", "new", discarded, "old"));
    }

    @Test
    void editsAndNewFilesDoNotFollowADiscardedDirectory() throws Exception {
        CompletableFuture<Void> released = solo.holdProposals();
        Files.writeString(solo.folder.resolve("sales/offer"), "new");
        Files.writeString(solo.folder.resolve("sales/added"), "added");
        scan();

        peerDiscards("sales", ".Trash-1000/files/sales");
        released.complete(null);

        awaitFiles(Map.of("sales/offer", "new", "sales/added", "added", ".Trash-1000/files/sales/offer", "old"));
    }

    @Test
    void localMoveIntoABinIsRevertedIfTheFileWasEditedElsewhere() throws Exception {
        CompletableFuture<Void> released = solo.holdProposals();
        Files.createDirectory(solo.folder.resolve(".recycle"));
        Files.move(solo.folder.resolve("sales/offer"), solo.folder.resolve(".recycle/offer"));
        scan();

        solo.peerEdits("sales/offer", "new");
        released.complete(null);

        awaitFiles(Map.of("sales/offer", "new"));
    }

    /// Excel writes a temporary file, renames the old workbook away, and renames the temporary file into its
    /// place.
    @Test
    void saveByTwoRenamesConflictsWithAnEditElsewhere() throws Exception {
        Files.writeString(solo.folder.resolve("sales/A1B2C3D4"), "here");
        solo.awaitSettled();
        CompletableFuture<Void> released = solo.holdProposals();
        Files.move(solo.folder.resolve("sales/offer"), solo.folder.resolve("sales/D0071B4B.tmp"));
        Files.move(solo.folder.resolve("sales/A1B2C3D4"), solo.folder.resolve("sales/offer"));
        scan();

        solo.peerEdits("sales/offer", "there");
        released.complete(null);

        solo.until(() -> solo.conflictCopies().size() == 1);
        awaitFiles(Map.of(
                "sales/offer",
                "there",
                "sales/" + solo.conflictCopies().getFirst().name(),
                "here"));
    }

    @Test
    void editStillFollowsAnOrdinaryRename() throws Exception {
        solo.peerCreates("other", "x");
        peerDiscards("other", "other.tmp");
        CompletableFuture<Void> released = solo.holdProposals();
        Files.writeString(solo.folder.resolve("sales/offer"), "new");

        solo.peerMoves("sales/offer", "sales/order");
        released.complete(null);

        awaitFiles(Map.of("sales/order", "new", "other.tmp", "x"));
    }

    /// Lets the node find the local changes, and waits until it has proposed the first of them.
    private void scan() {
        int before = solo.proposals();
        var _ = solo.replica().barrier(true);
        solo.until(() -> solo.proposals() > before);
    }

    private void peerDiscards(String from, String to) {
        Entry seen = solo.entry(from);
        EntryPath target = EntryPath.byNames(RelativePath.of(to));
        solo.peerCommits(
                new Change.Move(List.of(new Change.Relocation(seen.id(), target, Optional.of(seen.revision())))));
    }

    private void awaitFiles(Map<String, String> expected) throws IOException {
        solo.awaitSettled();
        assertThat(solo.files()).isEqualTo(expected);
        expected.forEach((path, text) -> assertThat(solo.entry(path).content()).isEqualTo(SoloFolder.file(text)));
    }
}
