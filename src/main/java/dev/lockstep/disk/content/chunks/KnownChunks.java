package dev.lockstep.disk.content.chunks;

import dev.lockstep.base.model.Digest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/// The chunks of the last large files that were edited here. They are cut while the file is read for its digest, so
/// that it is read once although peers ask for the list. Thread-safe.
public final class KnownChunks {
    /// Smaller files are still in the kernel's cache when a peer asks; the list of a larger one takes too much memory.
    private static final long BYTES_MIN = 16L << 20;

    private static final long BYTES_MAX = 32L << 30;
    private static final int CHUNKS_MAX = 1 << 17;
    private static final int BLOCK_BYTES = 512 << 10;

    private final SequencedMap<Digest, List<Chunk>> lists = new LinkedHashMap<>();

    /// Takes the bytes of one file in order, and cuts them on another core. For one thread.
    public final class Cutting {
        private final Chunker chunker = new Chunker();
        private ByteBuffer filling = ByteBuffer.allocate(BLOCK_BYTES);
        private CompletableFuture<ByteBuffer> cut = CompletableFuture.completedFuture(ByteBuffer.allocate(BLOCK_BYTES));

        private Cutting() {}

        /// @param bytes at most 512 KiB
        public void take(ByteBuffer bytes) {
            if (bytes.remaining() > filling.remaining()) {
                handOver();
            }
            filling.put(bytes);
        }

        private void handOver() {
            ByteBuffer full = filling.flip();
            filling = cut.join().clear();
            cut = CompletableFuture.supplyAsync(() -> {
                chunker.take(full);
                return full;
            });
        }

        /// @param digest of all the bytes
        public void end(Digest digest) {
            handOver();
            var _ = cut.join();
            keep(digest, chunker.chunks(true));
        }
    }

    /// @return empty if a file of this size is cut on request
    public Optional<Cutting> begin(long sizeBytes) {
        return sizeBytes < BYTES_MIN || sizeBytes > BYTES_MAX ? Optional.empty() : Optional.of(new Cutting());
    }

    private synchronized void keep(Digest digest, List<Chunk> chunks) {
        lists.putLast(digest, chunks);
        while (lists.size() > 1 && lists.values().stream().mapToInt(List::size).sum() > CHUNKS_MAX) {
            lists.pollFirstEntry();
        }
    }

    /// Like [Chunk#cut].
    ///
    /// @return none if the content is unknown, or no chunk begins at `from`
    public synchronized List<Chunk> of(Digest digest, long from, long limit) {
        List<Chunk> some = new ArrayList<>();
        long at = 0;
        for (Chunk chunk : lists.getOrDefault(digest, List.of())) {
            if ((at == from || !some.isEmpty()) && at - from < limit) {
                some.add(chunk);
            }
            at += chunk.length();
        }
        return some;
    }
}
