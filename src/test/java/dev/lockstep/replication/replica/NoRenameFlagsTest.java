package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.content.StagedName;
import dev.lockstep.disk.linux.Errno;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a folder on a file system that supports neither `RENAME_NOREPLACE` nor `RENAME_EXCHANGE`.
class NoRenameFlagsTest {
    @TempDir
    Path home;

    private final FaultyRoot.Faults faults = new FaultyRoot.Faults();
    private SoloFolder solo;

    @BeforeEach
    void open() throws Exception {
        solo = new SoloFolder(home);
        faults.isPlain = true;
        solo.seen = root -> FaultyRoot.of(root, faults);
        for (String name : new String[] {"edited", "moved", "deleted"}) {
            Files.writeString(solo.folder.resolve(name), "old " + name);
        }
        Files.writeString(
                Files.createDirectory(solo.folder.resolve("directory")).resolve("file"), "in it");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private void changesOfOthersArePlaced() throws Exception {
        solo.peerCreates("new", "new");
        solo.peerEdits("edited", "edited");
        solo.peerMoves("moved", "moved here");
        solo.peerMoves("directory", "elsewhere");
        solo.peerDeletes("deleted");
        solo.awaitSettled();
        assertThat(solo.files())
                .containsEntry("new", "new")
                .containsEntry("edited", "edited")
                .containsEntry("moved here", "old moved")
                .containsEntry("elsewhere/file", "in it")
                .hasSize(4);
        assertThat(solo.names("staged")).isEmpty();
        assertThat(solo.names("history")).hasSize(2);
        assertThat(solo.conflictCopies()).isEmpty();
    }

    @Test
    void nodeFallsBackToHardLinksIfRenameFlagsAreUnsupported() throws Exception {
        changesOfOthersArePlaced();
        assertThat(faults.met()).isPositive();
    }

    @Test
    void remoteChangesAreAppliedWithoutHardLinkSupport() throws Exception {
        faults.set("link", Errno.PERMISSION);
        changesOfOthersArePlaced();
    }

    @Test
    void twoFilesCanSwapNamesEvenIfRenameExchangeIsUnsupported() throws Exception {
        solo.peerMoves("moved", "third");
        solo.peerMoves("edited", "moved");
        solo.peerMoves("third", "edited");
        solo.awaitSettled();
        assertThat(solo.files()).containsEntry("moved", "old edited").containsEntry("edited", "old moved");
    }

    /// The program saves its file after the old file was moved away, and before the new file has taken the name.
    @Test
    void localEditSurvivesANonAtomicFileReplacement() throws Exception {
        Path edited = solo.folder.resolve("edited");
        AtomicBoolean isSaved = new AtomicBoolean();
        faults.beforeLink = () -> {
            if (!Files.exists(edited) && isSaved.compareAndSet(false, true)) {
                Files.writeString(edited, "saved in the gap");
            }
            return null;
        };
        solo.peerEdits("edited", "by another node");
        solo.awaitSettled();
        assertThat(isSaved).isTrue();
        assertThat(solo.files()).containsValue("saved in the gap").containsValue("by another node");
    }

    /// The node was killed after it had moved the old file away, and before it had placed the new file.
    @Test
    void fileSurvivesACrashWhileTheNodeReplacesItNonAtomically() throws Exception {
        Entry before = solo.entry("edited");
        solo.stop();
        StagedName name = StagedName.place(
                before.id(),
                before.revision(),
                StagedName.print(before.content()),
                new Revision(before.revision().logIndex() + 1, 0),
                StagedName.print(SoloFolder.file("next")),
                new StagedName.Unique(1, 99));
        Files.move(
                solo.folder.resolve("edited"),
                solo.state.resolve("staged").resolve(name.toName().toString()));
        solo.start();
        assertThat(solo.files()).containsEntry("edited", "old edited");
        assertThat(solo.entry("edited")).isEqualTo(before);
    }
}
