package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.interfaces.node.FolderCatchUp;
import dev.lockstep.replication.transfer.PeerContents;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests when a node reports that it has caught up. The files have to be in the folder. Having their commits in
/// the catalog is not enough.
final class FolderCatchUpTest {
    @TempDir
    private Path home;

    private final FaultyRoot.Faults faults = new FaultyRoot.Faults();
    private SoloFolder solo;
    private FolderCatchUp catchUp;
    private OptionalLong startIndex = OptionalLong.empty();
    private long snapshotIndex;

    /// Peers whose fetches never complete.
    private record SlowPeers(PeerContents transfer) implements PeerContents {
        @Override
        public CompletableFuture<Void> makeDurable(Content.File content) {
            return transfer.makeDurable(content);
        }

        @Override
        public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
            return new CompletableFuture<>();
        }

        @Override
        public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
                List<Content.File> contents, Map<Digest, EntryId> entries) {
            return new CompletableFuture<>();
        }
    }

    @BeforeEach
    void start() throws IOException {
        solo = new SoloFolder(home);
        solo.seen = root -> FaultyRoot.of(root, faults);
        solo.peers = SlowPeers::new;
        solo.start();
        catchUp = new FolderCatchUp(() -> startIndex, () -> snapshotIndex, solo.replica());
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    private void peerCreatesLargeFile() {
        Content large = new Content.File(Digest.of(Bytes.utf8("large")), 1 << 20);
        solo.peerCommits(new Change.Put(
                solo.entryPath("large"), Optional.empty(), Revision.NONE, large, new Attributes(0644, 1)));
    }

    private boolean isDone() {
        solo.pass(Duration.ofSeconds(1));
        CompletableFuture<Boolean> answer = CompletableFuture.supplyAsync(catchUp::isDone, Thread::startVirtualThread);
        solo.untilOtherThread(answer::isDone);
        return answer.join();
    }

    @Test
    void catchUpIsIncompleteWhileAFileIsStillDownloading() {
        peerCreatesLargeFile();
        startIndex = OptionalLong.of(solo.logIndex());

        assertThat(isDone()).isFalse();
    }

    @Test
    void catchUpDoesNotWaitForFilesCommittedAfterStartup() {
        solo.peerCreates("page", "old");
        assertThat(isDone()).as("before the leader has answered").isFalse();
        startIndex = OptionalLong.of(solo.logIndex());
        peerCreatesLargeFile();

        assertThat(isDone()).isTrue();
    }

    @Test
    void catchingUpDoesNotWaitForAFileThatCannotBeWritten() {
        faults.set("renameOut", Errno.NO_SPACE);
        solo.peerCreates("page", "old");
        startIndex = OptionalLong.of(solo.logIndex());

        assertThat(isDone()).isTrue();
        assertThat(solo.status().unplaceable()).hasSize(1);
    }

    @Test
    void nodeHasToCatchUpAgainAfterInstallingARaftSnapshot() {
        startIndex = OptionalLong.of(solo.logIndex());
        assertThat(isDone()).isTrue();

        solo.isLogCut = true;
        peerCreatesLargeFile();
        snapshotIndex = solo.logIndex();
        solo.installSnapshot();

        assertThat(isDone()).isFalse();
    }
}
