package dev.lockstep.replication.replica.outbound;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.replica.SoloFolder;
import dev.lockstep.replication.transfer.PeerContents;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ContentCopiesTest {
    private static final int FILES = ContentCopies.COPIES_IN_FLIGHT_MAX + 10;

    @TempDir
    Path home;

    private SoloFolder solo;
    private final List<CompletableFuture<Void>> begun = new ArrayList<>();
    private final List<RelativePath> ended = new ArrayList<>();

    /// Peers that complete a copy only when the test tells them to.
    private final class SlowPeers implements PeerContents {
        @Override
        public CompletableFuture<Void> makeDurable(Content.File content) {
            begun.add(new CompletableFuture<>());
            return begun.getLast();
        }

        @Override
        public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
            throw new AssertionError("this test does not expect a fetch");
        }

        @Override
        public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
                List<Content.File> contents, Map<Digest, EntryId> entries) {
            throw new AssertionError("this test does not expect a fetch");
        }
    }

    @BeforeEach
    void start() throws Exception {
        solo = new SoloFolder(home);
        for (int file = 0; file < FILES; file++) {
            Files.writeString(solo.folder.resolve("f" + file), "content " + file);
        }
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void fileCopiesOnPeersExpireUnlessAPendingProposalNeedsThem() {
        long[] nowNanos = {0};
        ContentCopies copies =
                new ContentCopies(new SlowPeers(), solo.contents(), Runnable::run, () -> nowNanos[0], (_, _, _) -> {});
        copies.sessionOpened();
        Content.File used = SoloFolder.file("content 0");
        Content.File outdated = SoloFolder.file("content 1");
        copies.add(used, Objects.requireNonNull(solo.recorded("f0")), RelativePath.of("f0"), Optional.empty());
        copies.add(outdated, Objects.requireNonNull(solo.recorded("f1")), RelativePath.of("f1"), Optional.empty());
        begun.forEach(copy -> copy.complete(null));

        nowNanos[0] = Duration.ofMinutes(1).toNanos();
        copies.expire(() -> Set.of(used.digest()));

        assertThat(List.of(used, outdated)).map(copies::isCopied).containsExactly(true, false);
        assertThat(solo.contents().inFolder().isProposed(used.digest())).isTrue();
        assertThat(solo.contents().inFolder().isProposed(outdated.digest())).isFalse();
    }

    @Test
    void filesMustBeResentToPeersAfterTheRaftSessionIsLost() {
        ContentCopies copies =
                new ContentCopies(new SlowPeers(), solo.contents(), Runnable::run, () -> 0, (_, _, _) -> {});
        Content.File done = SoloFolder.file("content 0");
        Content.File inFlight = SoloFolder.file("content 1");
        copies.add(done, Objects.requireNonNull(solo.recorded("f0")), RelativePath.of("f0"), Optional.empty());
        copies.add(inFlight, Objects.requireNonNull(solo.recorded("f1")), RelativePath.of("f1"), Optional.empty());
        assertThat(begun).as("no copy starts without a session").isEmpty();
        copies.sessionOpened();
        begun.getFirst().complete(null);

        copies.sessionLost();
        begun.getLast().complete(null);

        assertThat(List.of(done, inFlight)).noneMatch(copies::isCopied);
        copies.sessionOpened();
        begun.get(2).complete(null);
        assertThat(copies.isCopied(inFlight)).isTrue();
    }

    @Test
    void nodeLimitsTheNumberOfConcurrentFileTransfers() {
        ContentCopies copies = new ContentCopies(
                new SlowPeers(), solo.contents(), Runnable::run, () -> 0, (file, path, failure) -> ended.add(path));
        copies.sessionOpened();
        for (int file = 0; file < FILES; file++) {
            copies.add(
                    SoloFolder.file("content " + file),
                    Objects.requireNonNull(solo.recorded("f" + file)),
                    RelativePath.of("f" + file),
                    Optional.empty());
        }
        assertThat(begun).hasSize(ContentCopies.COPIES_IN_FLIGHT_MAX);
        assertThat(copies.size()).isEqualTo(FILES);
        for (int file = 0; file < FILES; file++) {
            begun.get(file).complete(null);
        }
        assertThat(ended).hasSize(FILES);
        assertThat(copies.size()).isZero();
        assertThat(copies.isCopied(SoloFolder.file("content 7"))).isTrue();
    }
}
