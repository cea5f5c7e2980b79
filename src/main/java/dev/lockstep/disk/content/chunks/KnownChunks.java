package dev.lockstep.disk.content.chunks;

import dev.lockstep.base.model.Digest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;

/// Caches the chunk lists of the large files that were most recently edited on this node. A file is split into
/// chunks while its digest is computed. When a peer later asks for the chunk list, the file does not have to be
/// read again. Thread-safe.
public final class KnownChunks {
    /// The range of file sizes for which chunk lists are cached. Smaller files are cheap to read again, because
    /// they are still in the page cache when a peer asks. The lists of larger files would take too much memory.
    private static final long BYTES_MIN = 16L << 20;

    private static final long BYTES_MAX = 32L << 30;
    private static final int CHUNKS_MAX = 1 << 17;
    private static final int BLOCK_BYTES = 512 << 10;

    private final SequencedMap<Digest, List<Chunk>> lists = new LinkedHashMap<>();

    /// Accepts the bytes of one file sequentially, and splits them into chunks on another thread. Not
    /// thread-safe.
    public final class Cutting {
        private final Chunker chunker = new Chunker();
        private ByteBuffer filling = ByteBuffer.allocate(BLOCK_BYTES);
        private CompletableFuture<ByteBuffer> cut = CompletableFuture.completedFuture(ByteBuffer.allocate(BLOCK_BYTES));

        private Cutting() {}

        /// Accepts the next bytes of the file, at most 512 KiB per call.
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

        /// Finishes the chunk list and adds it to the cache.
        ///
        /// @param digest the digest of the whole file
        public void end(Digest digest) {
            handOver();
            var _ = cut.join();
            keep(digest, chunker.chunks(true));
        }
    }

    /// Starts to split a file into chunks. Returns an empty result if the file size is outside the cached range.
    /// Such a file is split only when a peer asks for its chunks.
    public Optional<Cutting> begin(long sizeBytes) {
        return sizeBytes < BYTES_MIN || sizeBytes > BYTES_MAX ? Optional.empty() : Optional.of(new Cutting());
    }

    private synchronized void keep(Digest digest, List<Chunk> chunks) {
        lists.putLast(digest, chunks);
        while (lists.size() > 1 && lists.values().stream().mapToInt(List::size).sum() > CHUNKS_MAX) {
            lists.pollFirstEntry();
        }
    }

    /// Like [Chunk#cut], but answers from the cache.
    ///
    /// @return an empty list if the content is not cached, or if no chunk begins at `from`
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
