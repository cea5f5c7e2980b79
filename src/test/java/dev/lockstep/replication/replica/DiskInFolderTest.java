package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.StagedName;
import dev.lockstep.replication.watch.Hint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a disk that is mounted on a directory inside the folder, and that is sometimes unmounted.
class DiskInFolderTest {
    private static final String NOT_MOUNTED = "the disk of media is not mounted";

    @TempDir
    Path home;

    private SoloFolder solo;
    private FakeDisk disk;
    private Path media;
    private int proposalsBefore;

    @BeforeEach
    void open() throws Exception {
        solo = new SoloFolder(home);
        disk = new FakeDisk(solo.folder, "media", home.resolve("aside"));
        solo.seen = disk::under;
        media = solo.folder.resolve("media");
        disk.mount(1);
        Files.createDirectory(media.resolve("deep"));
        for (String name : new String[] {"a", "b", "deep/c"}) {
            Files.writeString(media.resolve(name), "content of " + name);
        }
        Files.writeString(solo.folder.resolve("other"), "other");
        solo.start();
        proposalsBefore = solo.proposals();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private boolean isEntry(String path) {
        return solo.catalog.read(view -> view.find(RelativePath.of(path))).isPresent();
    }

    private void scan() {
        solo.barrier(true);
    }

    private void awaitHalt(String reason) {
        await(() -> assertThat(solo.status().deletionsHalted()).startsWith(reason));
    }

    private void await(ThrowingCallable fact) {
        solo.untilAsserted(() -> {
            scan();
            fact.call();
        });
    }

    @Test
    void filesOnAnUnmountedDiskAreNotDeleted() throws Exception {
        EntryId before = solo.entry("media/deep/c").id();
        disk.unmount();
        Files.delete(solo.folder.resolve("other"));
        awaitHalt(NOT_MOUNTED);
        await(() -> assertThat(isEntry("other")).isFalse());
        assertThat(isEntry("media/a")).isTrue();
        disk.mount(1);
        solo.awaitSettled();
        assertThat(solo.status().deletionsHalted()).isNull();
        assertThat(solo.entry("media/deep/c").id()).isEqualTo(before);
        Files.delete(media.resolve("a"));
        await(() -> assertThat(isEntry("media/a")).isFalse());
        assertThat(solo.conflictCopies()).isEmpty();
    }

    @Test
    void unmountedDiskDoesNotBlockDeletionsElsewhere() throws Exception {
        disk.unmount();
        awaitHalt(NOT_MOUNTED);
        for (int round = 0; round < 20; round++) {
            Path file = Files.writeString(solo.folder.resolve("f" + round), "content");
            solo.replica().hint(new Hint.Dirty(RelativePath.of("f" + round), Hint.Cause.CLOSED));
            await(() -> assertThat(isEntry(file.getFileName().toString())).isTrue());
            Files.delete(file);
            scan();
            assertThat(isEntry(file.getFileName().toString())).isFalse();
        }
    }

    @Test
    void unmountedDiskCausesNoFileDeletionsAtStartup() throws Exception {
        solo.stop();
        disk.unmount();
        solo.launch();
        awaitHalt(NOT_MOUNTED);
        assertThat(isEntry("media/deep/c")).isTrue();
    }

    @Test
    void mountingADifferentDiskDoesNotDeleteTheFilesOfTheOriginalDisk() throws Exception {
        disk.unmount();
        disk.mount(2);
        Files.writeString(media.resolve("new"), "on the other disk");
        awaitHalt("another disk is mounted at media");
        assertThat(isEntry("media/a")).isTrue();
        assertThat(isEntry("media/new")).isFalse();
    }

    /// In this test, the mount point itself is missing, too.
    @Test
    void filesOnAnUnmountedDiskSurviveDeletionOfTheParentDirectory() throws Exception {
        Path above = Files.createDirectory(solo.folder.resolve("above"));
        Files.writeString(above.resolve("beside"), "on the disk of the folder");
        FakeDisk inner = new FakeDisk(solo.folder, "above/inner", home.resolve("aside2"));
        inner.mount(3);
        solo.stop();
        solo.seen = inner::under;
        disk.unmount();
        Files.writeString(above.resolve("inner/file"), "on a disk");
        solo.launch();
        await(() -> assertThat(isEntry("above/inner/file")).isTrue());
        inner.unmount();
        Files.delete(above.resolve("inner"));
        Files.delete(above.resolve("beside"));
        Files.delete(above);
        await(() -> assertThat(isEntry("above/beside")).isFalse());
        assertThat(isEntry("above/inner/file")).isTrue();
        assertThat(solo.status().deletionsHalted()).contains("the disk of above/inner is not mounted");
        assertThat(solo.status().haltCode()).isEqualTo(ErrorCode.FILES_MISSING);
    }

    @Test
    void nodeWritesNothingIntoAMountPointWhileItsDiskIsUnmounted() throws Exception {
        disk.unmount();
        awaitHalt(NOT_MOUNTED);
        solo.peerCreates("media/deep/new", "from elsewhere");
        solo.peerMakesDirectory("media/made");
        solo.peerEdits("media/a", "edited elsewhere");
        await(() -> assertThat(solo.status().unplaceable())
                .contains(
                        new Problem(RelativePath.of("media/deep/new"), NOT_MOUNTED),
                        new Problem(RelativePath.of("media/made"), NOT_MOUNTED),
                        new Problem(RelativePath.of("media/a"), NOT_MOUNTED)));
        assertThat(media).isEmptyDirectory();
    }

    /// Files cannot be renamed across disks, so the node stages them on the mounted disk itself.
    @Test
    void remoteChangesAreWrittenToADiskMountedInsideTheFolder() throws Exception {
        solo.peerCreates("media/deep/new", "from elsewhere");
        solo.peerEdits("media/a", "edited elsewhere");
        solo.peerDeletes("media/b");
        solo.awaitSettled();
        assertThat(solo.files())
                .containsEntry("media/deep/new", "from elsewhere")
                .containsEntry("media/a", "edited elsewhere")
                .doesNotContainKey("media/b");
        assertThat(media.resolve(".lockstep").toFile().list()).isNullOrEmpty();
        assertThat(solo.names("history")).contains(digest("content of a"), digest("content of b"));
        assertThat(isEntry("media/.lockstep")).isFalse();
    }

    private static String digest(String content) {
        return SoloFolder.file(content).digest().toString();
    }

    @Test
    void remoteRenameIsAppliedEvenIfItCrossesALocalMountPoint() throws Exception {
        solo.peerMoves("media/a", "a");
        solo.peerMoves("other", "media/other");
        solo.peerMoves("media/deep", "deep");
        solo.awaitSettled();
        assertThat(solo.files())
                .containsExactlyInAnyOrderEntriesOf(Map.of(
                        "a",
                        "content of a",
                        "media/other",
                        "other",
                        "deep/c",
                        "content of deep/c",
                        "media/b",
                        "content of b"));
        assertThat(media.resolve("deep")).doesNotExist();
        assertThat(solo.proposals()).isEqualTo(proposalsBefore);
    }

    @Test
    void filesOnTwoDisksCanSwapNames() throws Exception {
        solo.peerMoves("media/a", "third");
        solo.peerMoves("other", "media/a");
        solo.peerMoves("third", "other");
        solo.awaitSettled();
        assertThat(solo.files())
                .containsEntry("media/a", "other")
                .containsEntry("other", "content of a")
                .hasSize(4);
    }

    /// The files are too large to be copied on the control loop, so a worker copies them.
    @Test
    void largeFilesOnAMountedDiskCanBeMovedAndReplaced() throws Exception {
        String first = "first ".repeat(400_000);
        String second = "second".repeat(400_000);
        Files.writeString(solo.folder.resolve("large"), first);
        solo.awaitSettled();
        solo.peerMoves("large", "media/large");
        solo.awaitSettled();
        assertThat(media.resolve("large")).hasContent(first);
        assertThat(solo.folder.resolve("large")).doesNotExist();
        Files.writeString(solo.folder.resolve("next"), second);
        solo.awaitSettled();
        solo.peerEdits("media/large", second);
        solo.awaitSettled();
        assertThat(media.resolve("large")).hasContent(second);
        solo.until(() -> solo.names("history").contains(digest(first)));
        await(() -> assertThat(media.resolve(".lockstep").toFile().list()).isNullOrEmpty());
    }

    /// This simulates a process that was killed after it had moved the old file to the disk's staging directory.
    @Test
    void restartRecoversAnEditedFileFromAMountedDisksStagingDirectory() throws Exception {
        solo.stop();
        Path hidden = Files.createDirectories(media.resolve(".lockstep"));
        StagedName name = StagedName.gone(
                solo.entry("media/a").id(),
                solo.entry("media/a").revision(),
                "f" + digest("content of a"),
                new StagedName.Unique(1, 99));
        Files.writeString(hidden.resolve(name.toName().toString()), "an edit of that moment");
        solo.launch();
        solo.awaitSettled();
        assertThat(solo.files()).containsValue("an edit of that moment").containsEntry("media/a", "content of a");
        assertThat(hidden).isEmptyDirectory();
    }

    /// An administrator has removed the disk on purpose.
    @Test
    void userCanConfirmDeletionsCausedByAnUnmountedDisk() throws Exception {
        disk.unmount();
        awaitHalt(NOT_MOUNTED);
        solo.replica().repairs().resumeDeletions();
        await(() -> assertThat(isEntry("media/a")).isFalse());
        solo.awaitSettled();
        assertThat(isEntry("media/deep")).isFalse();
        assertThat(isEntry("media")).isTrue();
        assertThat(solo.status().deletionsHalted()).isNull();
    }

    @Test
    void filesKeepTheirIdsIfLocalCopiesReplaceAnUnmountedDisk() throws Exception {
        EntryId before = solo.entry("media/a").id();
        long revision = solo.entry("media/a").revision().logIndex();
        disk.unmount();
        awaitHalt(NOT_MOUNTED);
        Files.createDirectory(media.resolve("deep"));
        for (String name : new String[] {"a", "b", "deep/c"}) {
            Files.writeString(media.resolve(name), "content of " + name);
        }
        solo.replica().repairs().resumeDeletions();
        solo.awaitSettled();
        assertThat(solo.entry("media/a").id()).isEqualTo(before);
        assertThat(solo.entry("media/a").revision().logIndex()).isEqualTo(revision);
        assertThat(isEntry("media/deep/c")).isTrue();
        assertThat(solo.conflictCopies()).isEmpty();
    }

    /// No replicated files are in the directory, so mounting a disk there hides nothing and must not halt
    /// deletions.
    @Test
    void diskMountedOnAnEmptyDirectoryIsReplicated() throws Exception {
        solo.stop();
        FakeDisk second = new FakeDisk(solo.folder, "photos", home.resolve("aside2"));
        disk.unmount();
        solo.seen = second::under;
        solo.launch();
        await(() -> assertThat(isEntry("photos")).isTrue());
        second.mount(5);
        Files.writeString(solo.folder.resolve("photos/p"), "photo");
        await(() -> assertThat(isEntry("photos/p")).isTrue());
        awaitHalt(NOT_MOUNTED);
    }
}
