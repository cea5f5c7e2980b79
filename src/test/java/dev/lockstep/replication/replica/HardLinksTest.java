package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests two hard links to one local file, which are two separate files on other nodes.
final class HardLinksTest {
    @TempDir
    private Path home;

    private SoloFolder solo;
    private Path one;
    private Path other;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        one = Files.writeString(solo.folder.resolve("a"), "content");
        other = Files.createLink(solo.folder.resolve("b"), one);
        Files.setPosixFilePermissions(one, PosixFilePermissions.fromString("rw-r--r--"));
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void remoteChmodOfOneHardLinkDoesNotAffectTheOtherLink() throws Exception {
        long before = solo.logIndex();
        solo.peerCommits(new Change.SetAttributes(
                solo.entry("a").id(), OptionalInt.of(0755), OptionalLong.empty(), Optional.empty(), Optional.empty()));
        solo.until(() -> Files.isExecutable(one));
        solo.awaitSettled();
        assertThat(Files.isExecutable(other)).isFalse();
        assertThat(solo.logIndex()).as("nothing is proposed").isEqualTo(before + 1);
        assertThat(solo.files()).isEqualTo(Map.of("a", "content", "b", "content"));
        assertThat(solo.names("staged")).isEmpty();
        assertThat(solo.names("history"))
                .as("the unchanged content is not moved to the history")
                .isEmpty();
    }

    @Test
    void remoteMtimeChangeAffectsOnlyOneHardLink() throws Exception {
        long before = solo.logIndex();
        FileTime time = Files.getLastModifiedTime(other);
        FileTime then = FileTime.from(1_234_567_890_123_456_789L, TimeUnit.NANOSECONDS);
        solo.peerCommits(new Change.SetAttributes(
                solo.entry("a").id(),
                OptionalInt.empty(),
                OptionalLong.of(then.to(TimeUnit.NANOSECONDS)),
                Optional.empty(),
                Optional.empty()));
        solo.until(() -> Files.getLastModifiedTime(one).equals(then));
        solo.awaitSettled();
        assertThat(Files.getLastModifiedTime(other)).isEqualTo(time);
        assertThat(solo.logIndex()).as("nothing is proposed").isEqualTo(before + 1);
    }

    @Test
    void remoteEditLeavesTheOtherHardLinkUnchanged() throws Exception {
        long before = solo.logIndex();
        solo.peerEdits("a", "new");
        solo.until(() -> isKnownAsItIs("b"));
        solo.awaitSettled();
        assertThat(solo.files()).isEqualTo(Map.of("a", "new", "b", "content"));
        assertThat(solo.logIndex()).as("nothing is proposed").isEqualTo(before + 1);
        assertThat(solo.names("staged")).isEmpty();
    }

    @Test
    void hardLinkSurvivesRemoteDeletionOfTheOtherLink() throws Exception {
        solo.peerDeletes("a");
        solo.until(() -> !Files.exists(one) && isKnownAsItIs("b"));
        solo.awaitSettled();
        assertThat(solo.files()).isEqualTo(Map.of("b", "content"));
        Files.writeString(other, "edited");
        solo.awaitSettled();
        assertThat(solo.files()).isEqualTo(Map.of("b", "edited"));
    }

    /// Returns whether the file has only one hard link left, and the folder index has its current stat data. This
    /// method does not trigger a scan.
    private boolean isKnownAsItIs(String name) throws IOException {
        try (NativeFolderRoot root = NativeFolderRoot.open(solo.folder)) {
            Stamp stamp = root.stat(RelativePath.of(name));
            IndexRecord held = solo.recorded(name);
            return stamp != null && held != null && stamp.links() == 1 && stamp.isUnchangedSince(held.stamp());
        }
    }
}
