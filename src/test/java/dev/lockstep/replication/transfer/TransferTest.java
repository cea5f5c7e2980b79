package dev.lockstep.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.link.NetworkLinks;
import dev.lockstep.cluster.stream.Stream;
import dev.lockstep.disk.content.Verified;
import dev.lockstep.disk.content.chunks.Chunk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how many bytes of a large file are transferred to a node that has an older revision of the file.
final class TransferTest {
    private static final NodeId HERE = new NodeId("here");
    private static final NodeId THERE = new NodeId("there");
    private static final int BYTES = 16 << 20;

    @TempDir
    private Path home;

    private final byte[] before = new byte[BYTES];
    private final AtomicLong travelled = new AtomicLong();
    private long breaksAfter = Long.MAX_VALUE;
    private long streamBytesMax;
    private long fallbacks;
    private Side here;
    private Side there;

    @BeforeEach
    void open() throws IOException {
        here = new Side(home.resolve("here"));
        there = new Side(home.resolve("there"));
        new Random(5).nextBytes(before);
        Files.write(home.resolve("here/folder/f"), before);
    }

    @AfterEach
    void close() throws IOException {
        here.close();
        there.close();
    }

    @Test
    void onlyChangedChunksAreTransferred() throws IOException {
        byte[] changed = before.clone();
        changed[BYTES / 2] ^= 1;
        assertThat(fetch(changed)).isLessThan(2 * Chunk.LENGTH_MAX);
    }

    @Test
    void deltaTransferHandlesTruncationAndZeroedRanges() throws IOException {
        byte[] changed = Arrays.copyOf(before, BYTES - 100_000);
        Arrays.fill(changed, BYTES / 2, BYTES / 2 + 300_000, (byte) 0);

        assertThat(fetch(changed)).isLessThan(3 * Chunk.LENGTH_MAX);
        assertThat(Arrays.mismatch(
                        Files.readAllBytes(home.resolve("here/state/staged/" + Digest.of(Bytes.wrap(changed)))),
                        changed))
                .isEqualTo(-1);
    }

    @Test
    void chunksThatMovedWithinTheFileAreNotTransferred() throws IOException {
        byte[] longer = Arrays.copyOf(before, BYTES + 100);
        System.arraycopy(before, 0, longer, 100, BYTES);
        assertThat(fetch(longer)).isLessThan(4 * Chunk.LENGTH_MAX);
    }

    @Test
    void completelyDifferentFileIsTransferredInFull() throws IOException {
        byte[] other = random(BYTES + 5);
        assertThat(fetch(other)).isGreaterThan(BYTES);
    }

    @Test
    void interruptedTransferResumesInsteadOfStartingOver() throws IOException {
        byte[] other = random(BYTES + 5);
        breaksAfter = BYTES / 2;
        assertThatThrownBy(() -> fetch(other)).hasMessageContaining("the link is down");
        long before = travelled.get();
        breaksAfter = Long.MAX_VALUE;
        assertThat(fetch(other) - before).isBetween((long) BYTES / 3, BYTES * 2L / 3);
        assertThat(home.resolve("here/state/staged")).isDirectoryNotContaining("glob:**.begun");
    }

    /// A node that is killed leaves a partial download behind. After a power loss, the partial download can
    /// contain wrong bytes.
    @Test
    void corruptPartialDownloadIsDiscarded() throws IOException {
        byte[] other = random(BYTES + 5);
        Path part = home.resolve("here/state/staged/" + Digest.of(Bytes.wrap(other)) + ".part-1");
        Files.write(part, new byte[BYTES / 2]);
        here.store.files().removeParts();
        assertThat(fetch(other)).isGreaterThan(BYTES);
        assertThat(home.resolve("here/state/staged")).isDirectoryNotContaining("glob:**.begun");
    }

    @Test
    void largeFileIsTransferredOverAStream() throws IOException {
        streamBytesMax = Long.MAX_VALUE;
        assertThat(fetch(random(BYTES + 5))).isLessThan(Chunk.LENGTH_MAX);
        assertThat(fallbacks).isZero();
    }

    @Test
    void transferFallsBackToIndividualRequestsIfTheStreamBreaks() throws IOException {
        streamBytesMax = BYTES / 2;
        assertThat(fetch(random(BYTES + 5))).isBetween((long) BYTES / 3, BYTES * 2L / 3);
        assertThat(fallbacks).isOne();
    }

    @Test
    void onlyChangedChunksAreTransferredOverAStream() throws IOException {
        streamBytesMax = 2 * Chunk.LENGTH_MAX;
        byte[] changed = before.clone();
        changed[BYTES / 2] ^= 1;
        assertThat(fetch(changed)).isLessThan(Chunk.LENGTH_MAX);
    }

    private static byte[] random(int size) {
        byte[] bytes = new byte[size];
        new Random(6).nextBytes(bytes);
        return bytes;
    }

    private static Stream noStream() throws IOException {
        throw new IOException("a firewall blocks the stream");
    }

    /// Opens a loopback connection that breaks after [#streamBytesMax] bytes.
    private Stream stream(Transfer source) throws IOException {
        if (streamBytesMax == 0) {
            return noStream();
        }
        return Side.connect(connection -> source.serve(new Breaking(connection, streamBytesMax)));
    }

    private static final class Breaking implements Stream {
        private final Stream connection;
        private long left;

        private Breaking(Stream connection, long left) {
            this.connection = connection;
            this.left = left;
        }

        @Override
        public void read(ByteBuffer target) throws IOException {
            connection.read(target);
        }

        @Override
        public void write(ByteBuffer source) throws IOException {
            left -= source.remaining();
            if (left < 0) {
                throw new IOException("the connection is broken");
            }
            connection.write(source);
        }

        @Override
        public void close() {
            connection.close();
        }
    }

    /// Fetches the content, and returns the total number of bytes that have arrived in answers to individual
    /// requests rather than over a stream.
    private long fetch(byte[] wanted) throws IOException {
        Bytes bytes = Bytes.wrap(wanted);
        Content.File content = new Content.File(Digest.of(bytes), bytes.size());
        there.store.stage(content.digest(), bytes);
        try (Transfer source =
                        near(THERE, List.of(), (_, _, _, _) -> new CompletableFuture<>(), _ -> noStream(), there);
                Transfer target = near(
                        HERE,
                        List.of(HERE, THERE),
                        (_, method, request, _) -> answer(source, method, request),
                        _ -> stream(source),
                        here)) {
            target.fetch(content, Optional.of(RelativePath.of("f"))).join();
            fallbacks = target.streamFallbacks();
        }
        assertThat(Verified.isWhole(here.store, content)).isTrue();
        return travelled.get();
    }

    private CompletableFuture<Bytes> answer(Transfer source, String method, Bytes request) {
        try {
            if (travelled.get() > breaksAfter) {
                throw new IOException("the link is down");
            }
            Bytes answer = source.serve(method, request);
            travelled.addAndGet(answer.size());
            return CompletableFuture.completedFuture(answer);
        } catch (IOException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }

    private static Transfer near(NodeId self, List<NodeId> voters, PeerLink link, PeerStreamLink streams, Side side) {
        Transfer.Reach reach =
                new Transfer.Reach(() -> voters, Optional::empty, link, new NetworkLinks(System::nanoTime));
        return new Transfer(self, reach, Optional.of(streams), side.store, Transfer.Threads.virtual());
    }
}
