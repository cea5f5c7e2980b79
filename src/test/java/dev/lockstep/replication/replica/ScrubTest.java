package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.decay.Decay;
import dev.lockstep.history.verify.Scrub;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests files whose content is corrupt although their stat data is unchanged (bit rot). There are no peers, so
/// intact copies come from the history.
class ScrubTest {
    private static final String GOOD = "good ".repeat(2000);
    /// A file content that is too large for a Raft log entry, so the node cannot restore it from the log.
    private static final String LARGE = GOOD.repeat(10);

    private SoloFolder solo;

    @BeforeEach
    void open(@TempDir Path home) throws IOException {
        solo = new SoloFolder(home);
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private static String name(String content) {
        return Digest.of(Bytes.utf8(content)).toString();
    }

    private void keep(String content) throws IOException {
        Files.writeString(solo.state.resolve("history").resolve(name(content)), content);
    }

    private Scrub.Progress scrub() {
        solo.startScrub();
        return awaitScrubEnded();
    }

    private Scrub.Progress awaitScrubEnded() {
        solo.untilOtherThread(() -> !solo.scrub().progress().isRunning());
        return solo.scrub().progress();
    }

    private void scrubUntilDamageIsFound() {
        solo.startScrub();
        solo.untilOtherThread(() -> solo.scrub().progress().files() == 1);
        assertThat(solo.scrub().progress().damaged()).hasSize(1);
        solo.turn();
    }

    /// Creates a replicated file, and then corrupts one of its bytes on disk.
    private Path corruptFile() throws IOException {
        return corruptFile(GOOD);
    }

    private Path corruptFile(String content) throws IOException {
        Path file = solo.folder.resolve("f");
        Files.writeString(file, content);
        solo.start();
        Decay.spoil(solo.folder, solo.index, "f", 7);
        return file;
    }

    @Test
    void scrubRepairsACorruptFileWithoutReplicatingTheCorruption() throws Exception {
        Path file = corruptFile();
        String rot = Files.readString(file);
        assertThat(rot).isNotEqualTo(GOOD);
        var before = solo.entry("f");
        keep(GOOD);
        solo.awaitSettled();
        assertThat(solo.entry("f")).as("a scan does not detect the corruption").isEqualTo(before);

        Scrub.Progress progress = scrub();
        assertThat(progress.damaged()).singleElement().satisfies(one -> {
            assertThat(one.path()).isEqualTo(RelativePath.of("f"));
            assertThat(one.reason()).contains("has been restored");
        });
        assertThat(progress.isAllRepaired()).isTrue();
        assertThat(progress.files()).isEqualTo(1);
        assertThat(progress.bytes()).isEqualTo(GOOD.length());
        assertThat(file).hasContent(GOOD);
        solo.awaitSettled();
        assertThat(solo.entry("f")).isEqualTo(before);
        assertThat(solo.conflictCopies()).isEmpty();
        assertThat(Files.readString(solo.state.resolve("history").resolve(name(rot))))
                .isEqualTo(rot);
        assertThat(Files.readString(solo.state.resolve("history").resolve(name(GOOD))))
                .isEqualTo(GOOD);
        assertThat(scrub().damaged()).isEmpty();
    }

    /// Without an intact copy the file stays corrupt, but a later change of its mode must not turn the corruption
    /// into an edit.
    @Test
    void chmodOfACorruptFileDoesNotReplicateTheCorruptContent() throws Exception {
        Path file = corruptFile();
        var before = solo.entry("f");
        scrubUntilDamageIsFound();
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-rw-"));
        solo.barrier(true);
        assertThat(solo.entry("f").content()).isEqualTo(before.content());
        keep(GOOD);
        solo.until(() -> Files.readString(file).equals(GOOD));
        solo.awaitSettled();
        assertThat(solo.entry("f").content()).isEqualTo(before.content());
    }

    /// Creates a corrupt file that the scrub has detected but cannot repair, because no intact copy exists.
    private Path damagedWithoutACopy() throws IOException {
        Path file = corruptFile(LARGE);
        for (String part : List.of("staged", "history")) {
            for (String copy : solo.names(part)) {
                Files.delete(solo.state.resolve(part).resolve(copy));
            }
        }
        scrubUntilDamageIsFound();
        assertThat(solo.status().isSettled()).isFalse();
        return file;
    }

    @Test
    void repairOfACorruptFileContinuesAfterARestart() throws Exception {
        Path file = damagedWithoutACopy();
        solo.stop();
        keep(LARGE);
        solo.start();
        assertThat(file).hasContent(LARGE);
    }

    /// No intact copy of the old content exists. If the edit became a conflict copy, the original file could
    /// never be restored.
    @Test
    void overwritingACorruptFileCreatesNoConflictCopy() throws Exception {
        Path file = damagedWithoutACopy();
        Files.writeString(file, "written anew");
        solo.awaitSettled();
        assertThat(solo.entry("f").content()).isEqualTo(SoloFolder.file("written anew"));
        assertThat(file).hasContent("written anew");
        assertThat(solo.conflictCopies()).isEmpty();
        awaitScrubEnded();
        assertThat(scrub().damaged()).isEmpty();
    }

    @Test
    void scrubDoesNotModifyIntactFiles() throws Exception {
        Files.writeString(solo.folder.resolve("a"), "a");
        Files.writeString(solo.folder.resolve("empty"), "");
        Files.createDirectory(solo.folder.resolve("d"));
        Files.writeString(solo.folder.resolve("d/b"), "b".repeat(3_000_000));
        solo.start();
        List<Object> stamps = stamps();
        Scrub.Progress progress = scrub();
        assertThat(progress.files()).isEqualTo(progress.filesTotal()).isEqualTo(3);
        assertThat(progress.damaged()).isEmpty();
        assertThat(progress.unreadable()).isEmpty();
        assertThat(stamps()).isEqualTo(stamps);
    }

    private List<Object> stamps() throws IOException {
        return List.of(
                Files.getAttribute(solo.folder.resolve("a"), "unix:ctime"),
                Files.getAttribute(solo.folder.resolve("empty"), "unix:ctime"),
                Files.getAttribute(solo.folder.resolve("d/b"), "unix:ctime"));
    }
}
