package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a file that is appended to on another node or on this node. The tests use real kernel file leases.
final class GrowingFilesTest {
    private static final RelativePath LIST = RelativePath.of("list");

    @TempDir
    private Path home;

    private SoloFolder solo;
    private Path file;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        file = solo.folder.resolve("list");
        solo.start();
        solo.peerCreates("list", "ann\n");
        solo.awaitSettled();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private void peerAppends(String whole) {
        Entry before = solo.entry("list");
        solo.peerCommits(
                new Change.Put(
                        solo.entryPath("list"),
                        Optional.of(before.id()),
                        before.revision(),
                        SoloFolder.file(whole),
                        before.attributes(),
                        Set.of(Change.Mark.GROWN)),
                whole);
        solo.awaitSettled();
    }

    private FileChannel open() throws IOException {
        return FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }

    private static void write(FileChannel channel, long at, String text) throws IOException {
        channel.truncate(at).write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)), at);
    }

    private Provenance provenance() {
        return solo.catalog.read(view -> view.provenance(solo.entry("list")));
    }

    @Test
    void appendWithABackdatedMtimeIsStillAnAppend() throws Exception {
        Files.writeString(file, "bob\n", StandardOpenOption.APPEND);
        solo.awaitSettled();
        assertThat(provenance().grownSince()).isPresent();

        // This is what `rsync --append --times` does.
        Files.writeString(file, "cy\n", StandardOpenOption.APPEND);
        Files.setLastModifiedTime(file, FileTime.from(Instant.now().minusSeconds(3600)));
        solo.awaitSettled();

        assertThat(solo.entry("list").content()).isEqualTo(SoloFolder.file("ann\nbob\ncy\n"));
        assertThat(provenance().grownSince()).isPresent();
    }

    @Test
    void openFileHandleSeesRemoteAppendsButNotRemoteRewrites() throws Exception {
        try (FileChannel reader = FileChannel.open(file)) {
            solo.peerEdits("list", "ann\nbob\n");
            solo.awaitSettled();
            assertThat(reader.size()).isEqualTo(4);
        }
        try (FileChannel reader = FileChannel.open(file)) {
            peerAppends("ann\nbob\ncy\n");
            assertThat(reader.size()).isEqualTo(11);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void localRewriteCausesAConflictWithARemoteAppend(boolean isKilled) throws Exception {
        try (FileChannel program = open()) {
            peerAppends("ann\nbob\n");
            if (isKilled) {
                solo.stop();
                solo.startAfterKill();
            }
            write(program, 0, "Ann\n");
        }
        solo.awaitSettled();
        assertThat(solo.files()).hasSize(2).containsEntry("list", "ann\nbob\n").containsValue("Ann\n");
    }

    @Test
    void localRewriteConflictsWithARemoteAppend() throws Exception {
        try (FileChannel program = open()) {
            peerAppends("ann\nbob\n");
            write(program, 8, "cy\n");
            solo.awaitSettled();
            assertThat(solo.files()).hasSize(1);
            write(program, 0, "ann\ncy\n");
        }
        solo.awaitSettled();
        assertThat(solo.files()).hasSize(2).containsEntry("list", "ann\nbob\ncy\n");
    }

    @Test
    void rewritingAFileCausesNoConflictAfterARemoteAppendIsApplied() throws Exception {
        try (FileChannel _ = open()) {
            peerAppends("ann\nbob\n");
        }
        solo.replica().hint(new Hint.Dirty(LIST, Hint.Cause.CLOSED));
        solo.barrier(false);
        Files.writeString(file, "bob\n");
        solo.awaitSettled();
        assertThat(solo.files()).isEqualTo(Map.of("list", "bob\n"));
    }

    @Test
    void replacingAFileWithALongerFileIsNotTreatedAsAnAppend() throws Exception {
        Revision first = solo.entry("list").revision();
        Files.writeString(file, "bob\n", StandardOpenOption.APPEND);
        solo.awaitSettled();
        assertThat(provenance().continues(first)).isTrue();

        Files.move(
                Files.writeString(home.resolve("export"), "ann\nbob\ncy\n"), file, StandardCopyOption.REPLACE_EXISTING);
        solo.awaitSettled();
        assertThat(provenance()).isEqualTo(Provenance.NONE);
    }

    @Test
    void fileIsMarkedUnfinishedUntilItIsClosed() throws Exception {
        try (FileChannel program = open()) {
            write(program, 0, "dump");
            solo.replica().hint(new Hint.Dirty(LIST, Hint.Cause.MODIFIED));
            solo.barrier(false);
            assertThat(provenance().isUnfinished()).isTrue();
            solo.stop();
        }
        solo.startAfterKill();
        assertThat(provenance().isUnfinished()).isFalse();
        assertThat(solo.entry("list").content()).isEqualTo(SoloFolder.file("dump"));
    }
}
