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
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a small file that is saved again and again, each time after a large file that never reaches the peers.
final class FrequentSavesTest {
    private static final Duration BETWEEN_SAVES = Duration.ofMillis(300);

    private SoloFolder solo;

    private static final class SilentPeers implements PeerContents {
        @Override
        public CompletableFuture<Void> makeDurable(Content.File content) {
            return new CompletableFuture<>();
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
    void start(@TempDir Path home) throws Exception {
        solo = new SoloFolder(home);
        solo.peers = _ -> new SilentPeers();
        Files.writeString(solo.folder.resolve("playlist"), "version 0");
        solo.start();
        solo.awaitSettled();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void eachCommittedVersionHasWaitedTwoSecondsAndTheFileIsNotStarved() throws IOException {
        for (int version = 1; version <= 40; version++) {
            save("segment" + version, version + "x".repeat(Limits.INLINE_BYTES_MAX));
            save("playlist", "version " + version);
            solo.pass(BETWEEN_SAVES);

            Duration age = BETWEEN_SAVES.multipliedBy(version + 1L - committedVersion());
            assertThat(age).as("after save %d", version).isLessThan(Duration.ofMillis(4_600));
            if (committedVersion() > 0) {
                assertThat(age).as("after save %d", version).isGreaterThanOrEqualTo(Duration.ofSeconds(2));
            }
        }
    }

    private void save(String name, String content) throws IOException {
        Files.writeString(solo.folder.resolve(name), content);
        solo.replica().hint(new Hint.Dirty(RelativePath.of(name), Hint.Cause.CLOSED));
    }

    private int committedVersion() {
        Content content = solo.entry("playlist").content();
        return IntStream.iterate(0, version -> version + 1)
                .filter(version -> content.equals(SoloFolder.file("version " + version)))
                .findFirst()
                .orElseThrow();
    }
}
