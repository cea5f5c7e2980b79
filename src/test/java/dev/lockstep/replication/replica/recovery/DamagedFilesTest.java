package dev.lockstep.replication.replica.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.replica.SoloFolder;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests that a node recognizes the damage of a power loss even if the file's name, timestamps or index record are
/// misleading. Each test stops the node, and then puts the disk into the state that the power loss leaves.
final class DamagedFilesTest {
    @TempDir
    private Path home;

    private SoloFolder solo;

    @BeforeEach
    void start() throws IOException {
        solo = new SoloFolder(home);
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    // --- the index record is lost ---

    /// The node was appending to the second log file, and had not set its mtime yet.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void tornLogIsRecognizedAfterTwoRotations(boolean isDeleted) throws Exception {
        solo.peerCreates("log", "monday");
        solo.peerMoves("log", "log.1");
        solo.peerCreates("log", "tuesday");
        solo.awaitSettled();
        solo.stop();
        solo.peerMoves("log.1", "log.2");
        solo.peerMoves("log", "log.1");
        if (isDeleted) {
            solo.peerDeletes("log.1");
        }
        Files.writeString(solo.folder.resolve("log"), "tues");
        loseRecord("log");

        solo.startAfterPowerLoss(0);

        assertThat(solo.proposals()).isZero();
        assertThat(solo.files())
                .isEqualTo(isDeleted ? Map.of("log.2", "monday") : Map.of("log.2", "monday", "log.1", "tuesday"));
    }

    @Test
    void tornFileIsRecognizedAfterItsDirectoryWasMoved() throws Exception {
        solo.peerMakesDirectory("today");
        solo.peerCreates("today/log", "tuesday");
        solo.awaitSettled();
        solo.stop();
        solo.peerMoves("today", "yesterday");
        Files.writeString(solo.folder.resolve("today/log"), "tues");
        loseRecord("today/log");

        solo.launchAfterPowerLoss(0, boot());
        // A scan reads an old file at once, but would wait for this one, which the test has just written.
        solo.replica().hint(new Hint.Dirty(RelativePath.of("today/log"), Hint.Cause.CLOSED));
        solo.awaitSettled();

        assertThat(solo.proposals()).isZero();
        assertThat(solo.files()).isEqualTo(Map.of("yesterday/log", "tuesday"));
    }

    // --- the folder index is newer than the file ---

    /// The history has only the new mtime of the first revision, and the file on disk has the old one.
    @Test
    void fileThatIsRolledBackBeforeATouchAndAnEditIsNotProposed() throws Exception {
        Files.writeString(solo.folder.resolve("f"), "first");
        solo.awaitSettled();
        solo.stop();
        int proposals = solo.proposals();
        long syncedIndex = solo.logIndex();
        long syncedNanos = nextTick();
        peerTouches("f");
        Entry edited = solo.peerEdits("f", "second");
        IndexRecord record = Objects.requireNonNull(solo.recorded("f"));
        solo.index.put(record.holding(edited.content(), edited.revision())
                .with(edited.attributes())
                .seen(stampOf(edited, record.stamp(), syncedNanos), true));

        repair(new PowerLoss(syncedIndex, syncedNanos, nextTick()));

        assertThat(solo.proposals()).isEqualTo(proposals);
        assertThat(solo.files()).isEqualTo(Map.of("f", "second"));
    }

    @Test
    void fileThatIsRolledBackBeforeATouchAndADeletionIsNotProposed() throws Exception {
        solo.peerCreates("f", "first");
        solo.awaitSettled();
        solo.stop();
        long syncedIndex = solo.logIndex();
        long syncedNanos = nextTick();
        peerTouches("f");
        solo.peerDeletes("f");
        loseRecord("f");

        repair(new PowerLoss(syncedIndex, syncedNanos, nextTick()));

        assertThat(solo.proposals()).isZero();
        assertThat(solo.files()).isEmpty();
    }

    // --- a program changes the ctime before the repair ---

    @Test
    void damageIsRepairedAlthoughAnotherHardLinkWasRemovedAfterTheBoot() throws Exception {
        Path file = placeAndStop("f", "text");
        Files.createLink(solo.folder.resolve("link"), file);
        writeKeepingMtime(file, "");
        long bootNanos = boot();
        Files.delete(file);

        repair(new PowerLoss(0, 0, bootNanos));

        assertThat(solo.files()).isEqualTo(Map.of("link", "text"));
        assertThat(solo.entry("link").content()).isEqualTo(SoloFolder.file("text"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "te", "\0\0\0\0"})
    void damageIsRepairedAlthoughThePermissionsWereSetAfterTheBoot(String remnant) throws Exception {
        Path file = placeAndStop("f", "text");
        writeKeepingMtime(file, remnant);
        long bootNanos = boot();
        Files.setPosixFilePermissions(file, Files.getPosixFilePermissions(file));

        repair(new PowerLoss(0, 0, bootNanos));

        assertThat(solo.proposals()).isZero();
        assertThat(file).hasContent("text");
    }

    /// The node had replaced the file by a new inode, and the folder index still has the old inode.
    @Test
    void damagedReplacementIsRepairedAlthoughThePermissionsWereSetAfterTheBoot() throws Exception {
        Path file = placeAndStop("f", "first");
        solo.peerEdits("f", "second");
        Path replacement = Files.createFile(home.resolve("replacement"));
        Files.setLastModifiedTime(replacement, Files.getLastModifiedTime(file));
        Files.delete(file);
        Files.move(replacement, file);
        long bootNanos = boot();
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));

        repair(new PowerLoss(0, 0, bootNanos));

        assertThat(solo.proposals()).isZero();
        assertThat(solo.files()).isEqualTo(Map.of("f", "second"));
    }

    @Test
    void damagedFileThatWasRenamedAfterTheBootIsRepairedUnderItsNewName() throws Exception {
        Path file = placeAndStop("f", "text");
        writeKeepingMtime(file, "");
        long bootNanos = boot();
        Files.move(file, solo.folder.resolve("g"));

        repair(new PowerLoss(0, 0, bootNanos));

        assertThat(solo.files()).isEqualTo(Map.of("g", "text"));
        assertThat(solo.entry("g").content()).isEqualTo(SoloFolder.file("text"));
    }

    @Test
    void editAfterTheBootIsProposedAlthoughItKeepsTheMtime() throws Exception {
        Path file = placeAndStop("f", "text");
        long bootNanos = boot();
        writeKeepingMtime(file, "edit");

        repair(new PowerLoss(0, 0, bootNanos));

        assertThat(file).hasContent("edit");
        assertThat(solo.entry("f").content()).isEqualTo(SoloFolder.file("edit"));
    }

    @Test
    void truncationAfterTheBootIsProposed() throws Exception {
        Path file = placeAndStop("f", "text");
        long bootNanos = boot();
        Files.writeString(file, "");

        repair(new PowerLoss(0, 0, bootNanos));

        assertThat(file).isEmptyFile();
        assertThat(solo.entry("f").content()).isEqualTo(SoloFolder.file(""));
    }

    /// Lets the node write a file from another node to the folder, and then stops the node.
    private Path placeAndStop(String path, String text) throws Exception {
        solo.peerCreates(path, text);
        solo.awaitSettled();
        solo.stop();
        return solo.folder.resolve(path);
    }

    private void repair(PowerLoss loss) throws Exception {
        solo.launchAfter(loss);
        solo.awaitSettled();
        solo.until(solo.replica()::isRepaired);
    }

    private void peerTouches(String path) {
        solo.peerCommits(new Change.SetAttributes(
                solo.entry(path).id(), OptionalInt.empty(), OptionalLong.of(7), Optional.empty(), Optional.empty()));
    }

    private void loseRecord(String path) {
        solo.index.remove(Objects.requireNonNull(solo.recorded(path)).inode());
    }

    private static void writeKeepingMtime(Path file, String text) throws IOException {
        FileTime mtime = Files.getLastModifiedTime(file);
        Files.setLastModifiedTime(Files.writeString(file, text), mtime);
    }

    /// Returns the stat data that the file `old` would have if the entry had been written to it in place.
    private static Stamp stampOf(Entry entry, Stamp old, long ctimeNanos) {
        return new Stamp(
                old.kind(),
                old.device(),
                old.inode(),
                old.birthNanos(),
                entry.content().inlineBytes(),
                entry.attributes().mtimeNanos(),
                ctimeNanos,
                old.mode(),
                old.links(),
                old.owner(),
                old.group(),
                old.lists(),
                old.extended());
    }

    /// Returns a time that is after all earlier file timestamps, and before all later ones.
    private long boot() throws IOException {
        return nextTick() - 1;
    }

    /// Waits until the clock of the file system has advanced, and returns its new time.
    private long nextTick() throws IOException {
        long before = fileClockNanos();
        return await("the next tick of the file system's clock")
                .pollInterval(Duration.ofMillis(1))
                .until(this::fileClockNanos, now -> now > before);
    }

    private long fileClockNanos() throws IOException {
        return Files.getLastModifiedTime(Files.writeString(home.resolve("clock"), "tick"))
                .to(TimeUnit.NANOSECONDS);
    }
}
