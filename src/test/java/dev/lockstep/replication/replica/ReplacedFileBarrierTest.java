package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.transfer.PeerContents;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.HashMap;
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

/// Tests `lockstep sync` while a program replaces the file that it waits for by a rename.
final class ReplacedFileBarrierTest {
    private final Map<Content, CompletableFuture<Void>> copies = new HashMap<>();
    private SoloFolder solo;

    /// Voters that confirm the copy of a large file only when the test says so.
    private final class SlowVoters implements PeerContents {
        @Override
        public CompletableFuture<Void> makeDurable(Content.File content) {
            return copyOf(content);
        }

        @Override
        public CompletableFuture<Void> fetch(Content.File content, Optional<RelativePath> path) {
            return CompletableFuture.failedFuture(new IOException("no peer has a file"));
        }

        @Override
        public CompletableFuture<Map<Digest, Bytes>> fetchTogether(
                List<Content.File> contents, Map<Digest, EntryId> entries) {
            return CompletableFuture.completedFuture(Map.of());
        }
    }

    @BeforeEach
    void start(@TempDir Path home) throws IOException {
        solo = new SoloFolder(home);
        solo.peers = _ -> new SlowVoters();
        Files.writeString(solo.folder.resolve("old"), "committed");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"old", "new"})
    void syncWaitsForTheFileThatReplacedAnUncommittedOne(String name) throws IOException {
        saveByRename(name, "first");
        CompletableFuture<?> barrier = beginBarrier();

        saveByRename(name, "second");
        saveByRename(name, "third");
        assertThat(barrier).isNotDone();

        copyOf(content("third")).complete(null);
        solo.answer(barrier);
        assertThat(solo.entry(name).content()).isEqualTo(content("third"));
    }

    @Test
    void syncDoesNotWaitForALaterFileOnceTheEarlierOneIsCommitted() throws IOException {
        CompletableFuture<Void> majority = solo.holdProposals();
        copyOf(content("first")).complete(null);
        saveByRename("old", "first");
        CompletableFuture<?> barrier = beginBarrier();

        saveByRename("old", "second");
        majority.complete(null);
        solo.answer(barrier);
        assertThat(solo.entry("old").content()).isEqualTo(content("first"));
    }

    private CompletableFuture<?> beginBarrier() {
        CompletableFuture<?> barrier = solo.replica().barrier(false);
        solo.pass(Duration.ofSeconds(1));
        assertThat(barrier).isNotDone();
        return barrier;
    }

    private void saveByRename(String name, String version) throws IOException {
        Path written = Files.writeString(solo.folder.resolve("next"), text(version));
        Files.move(written, solo.folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        solo.replica().hint(new Hint.Moved(RelativePath.of("next"), RelativePath.of(name)));
        solo.pass(Duration.ofSeconds(1));
    }

    private CompletableFuture<Void> copyOf(Content content) {
        return copies.computeIfAbsent(content, _ -> new CompletableFuture<>());
    }

    private static Content content(String version) {
        return SoloFolder.file(text(version));
    }

    private static String text(String version) {
        return version + " ".repeat(Limits.INLINE_BYTES_MAX);
    }
}
