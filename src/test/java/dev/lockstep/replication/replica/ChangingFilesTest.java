package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.transfer.PeerContents;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests a file that a program modifies in place whenever the node reads or copies it. The node lists such a file
/// as "changing" in its status.
final class ChangingFilesTest {
    private static final RelativePath IMAGE = RelativePath.of("vm/disk.raw");
    private static final Problem LISTED = new Problem(IMAGE, "changes faster than it can be read");
    private static final int LARGE = 2 << 20;

    @TempDir
    private Path home;

    private final FaultyRoot.Faults faults = new FaultyRoot.Faults();
    private SoloFolder solo;
    private Path image;
    private boolean writesDuringCopies;
    private int writes;

    @BeforeEach
    void create() throws IOException {
        solo = new SoloFolder(home);
        solo.seen = root -> FaultyRoot.of(root, faults);
        solo.peers = Copying::new;
        image = Files.createDirectory(solo.folder.resolve("vm")).resolve("disk.raw");
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private final class Copying implements PeerContents {
        private final PeerContents transfer;

        Copying(PeerContents transfer) {
            this.transfer = transfer;
        }

        @Override
        public CompletableFuture<Void> makeDurable(Content.File content) {
            if (!writesDuringCopies) {
                return transfer.makeDurable(content);
            }
            write();
            return new CompletableFuture<>();
        }

        @Override
        public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
            return transfer.fetch(content, path);
        }

        @Override
        public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
                List<Content.File> contents, Map<Digest, EntryId> entries) {
            return transfer.fetchTogether(contents, entries);
        }
    }

    private void start(int sizeBytes) throws IOException {
        solo.start();
        Files.write(image, new byte[sizeBytes]);
        solo.awaitSettled();
    }

    /// Writes to the file. The mtime is set explicitly, because the kernel's coarse clock could give two writes
    /// the same timestamp.
    private void write() {
        try (FileChannel file = FileChannel.open(image, StandardOpenOption.WRITE)) {
            file.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, ++writes), 0);
            Files.setLastModifiedTime(image, FileTime.fromMillis(1000L * writes));
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
        solo.replica().hint(new Hint.Dirty(IMAGE, Hint.Cause.MODIFIED));
    }

    private void writeDuringReads() {
        faults.atOpen(this::write);
        write();
    }

    private void awaitListed() {
        solo.untilAsserted(() -> assertThat(solo.status().changing()).containsExactly(LISTED));
    }

    private void assertCommitted() throws IOException {
        byte[] bytes = Files.readAllBytes(image);
        assertThat(solo.entry("vm/disk.raw").content())
                .isEqualTo(new Content.File(Digest.of(Bytes.wrap(bytes)), bytes.length));
        assertThat(solo.status().changing()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(ints = {100_000, LARGE})
    void syncCommandWaitsForAllFilesExceptConstantlyChangingFiles(int sizeBytes) throws IOException {
        start(sizeBytes);
        writeDuringReads();
        Files.writeString(solo.folder.resolve("page"), "new");
        solo.replica().hint(new Hint.Dirty(RelativePath.of("page"), Hint.Cause.CLOSED));

        solo.barrier(false);

        assertThat(solo.entry("page").content()).isEqualTo(SoloFolder.file("new"));
        assertThat(solo.status().changing()).containsExactly(LISTED);
        assertThat(solo.status().isSettled()).isFalse();
    }

    @Test
    void syncCommandSkipsANewFileThatKeepsChanging() throws IOException {
        solo.start();
        Files.write(image, new byte[LARGE]);
        writeDuringReads();

        solo.barrier(false);

        assertThat(solo.status().changing()).containsExactly(LISTED);
    }

    @Test
    void constantlyChangingFileIsReportedInTheStatus() throws IOException {
        start(LARGE);
        writesDuringCopies = true;
        write();

        solo.barrier(false);

        assertThat(solo.status().changing()).containsExactly(LISTED);
    }

    @Test
    void syncCommandReportsConstantlyChangingFilesOnlyInTheRequestedDirectory() throws IOException {
        start(LARGE);
        writeDuringReads();
        RelativePath directory = IMAGE.parent();

        assertThat(solo.answer(solo.replica().barrier(directory, false)).some()).containsExactly(LISTED);
        assertThat(solo.answer(solo.replica().barrier(RelativePath.of("site"), false))
                        .some())
                .isEmpty();
    }

    @Test
    void readsAreThrottledForAConstantlyChangingFile() throws IOException {
        start(LARGE);
        writeDuringReads();
        awaitListed();
        int[] reads = {0};
        faults.atOpen(() -> {
            reads[0]++;
            write();
        });

        for (int step = 0; step < 200; step++) {
            write();
            solo.pass(Duration.ofMillis(500));
        }

        assertThat(reads[0]).as("reads in 100 s").isBetween(2, 3);
    }

    @Test
    void constantlyChangingFileIsCommittedSoonAfterTheWritesStop() throws IOException {
        start(LARGE);
        writeDuringReads();
        awaitListed();

        faults.atOpen(() -> {});
        solo.pass(Duration.ofSeconds(6));

        assertCommitted();
    }

    @Test
    void syncCommandCommitsAFileThatHasStoppedChanging() throws IOException {
        start(LARGE);
        writeDuringReads();
        awaitListed();

        faults.atOpen(() -> {});
        write();
        solo.barrier(false);

        assertCommitted();
    }

    @Test
    void deletionOfAConstantlyChangingFileIsNotDelayed() throws IOException {
        start(LARGE);
        writeDuringReads();
        awaitListed();

        faults.atOpen(() -> {});
        Files.delete(image);
        solo.replica().hint(new Hint.Dirty(IMAGE, Hint.Cause.DELETED));
        solo.barrier(false);

        assertThat(solo.catalog.<Boolean>read(view -> view.find(IMAGE).isEmpty()))
                .isTrue();
        assertThat(solo.status().changing()).isEmpty();
    }

    @Test
    void constantLocalWritesAreReportedAsBlockingARemoteEdit() throws IOException {
        start(LARGE);
        writeDuringReads();
        awaitListed();

        solo.peerEdits("vm/disk.raw", "theirs");

        assertThat(solo.answer(solo.replica().placed(solo.logIndex(), Set.of())))
                .extracting(Problem::path)
                .containsExactly(IMAGE);
    }

    @Test
    void restartedNodeCatchesUpEvenIfAFileKeepsChanging() throws Exception {
        start(LARGE);
        solo.stop();
        solo.launch();
        writeDuringReads();
        awaitListed();

        assertThat(solo.answer(solo.replica().hasPlaced(solo.logIndex()))).isTrue();
        assertThat(solo.answer(solo.replica().placed(solo.logIndex(), Set.of())))
                .isEmpty();
    }

    @Test
    void statusDoesNotWarnAboutAFileWhoseWritesAreAllCommitted() throws IOException {
        start(LARGE);
        for (int step = 0; step < 20; step++) {
            write();
            solo.pass(Duration.ofSeconds(1));
            assertCommitted();
        }
    }

    @Test
    void eventOfAnEarlierSaveDoesNotCommitAFileThatWasJustTruncated() throws IOException {
        start(100);
        try (var _ = Files.newOutputStream(image)) {
            solo.wallClock = InstantSource.fixed(
                    Files.getLastModifiedTime(image).toInstant().plusMillis(50));
            solo.replica().hint(new Hint.Dirty(IMAGE, Hint.Cause.CLOSED));
            solo.pass(Duration.ofSeconds(3));

            assertThat(solo.entry("vm/disk.raw").content()).isEqualTo(SoloFolder.file("\0".repeat(100)));
        }
    }
}
