package dev.lockstep.disk.content.chunks;

import dev.lockstep.base.model.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;

/// Splits a stream of bytes into [Chunk]s with a gear hash (Xia et al., "FastCDC", 2016). Not thread-safe.
final class Chunker {
    private static final int LENGTH_MIN = 1 << 17;
    /// The mask that selects the 17 hash bits that define a chunk boundary. Once a chunk has its minimum length,
    /// the chunk ends at the first offset where all these bits are zero. On average, that is one in 2^17 offsets.
    private static final long ENDS = -1L << (Long.SIZE - 17);
    /// The size of the rolling window: the hash at an offset depends on this number of preceding bytes.
    private static final int WINDOW_BYTES = Long.SIZE;
    /// A pseudo-random number for each byte value. The seed is fixed, so that all nodes have the same table.
    private static final long[] GEAR = new SplittableRandom(1).longs(256).toArray();

    private final List<Chunk> chunks = new ArrayList<>();
    private final CRC32 one = new CRC32();
    private final CRC32C other = new CRC32C();
    private int length;
    private long hash;

    void take(ByteBuffer bytes) {
        if (bytes.hasArray()) {
            take(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.arrayOffset() + bytes.limit());
        } else {
            take(ByteBuffer.wrap(Bytes.copyOf(bytes.duplicate()).unsafeArray()));
        }
    }

    private void take(byte[] bytes, int first, int to) {
        for (int from = first; from < to; ) {
            int limit = Math.min(to, from + Chunk.LENGTH_MAX - length);
            int end = end(bytes, from, limit);
            add(bytes, from, end);
            if (end < limit || length == Chunk.LENGTH_MAX) {
                endChunk();
            }
            from = end;
        }
    }

    /// Returns the offset at which the next chunk begins, or `to` if there is no boundary before `to`.
    private int end(byte[] bytes, int from, int to) {
        int earliest = from + LENGTH_MIN - length;
        long rolling = hash;
        for (int i = Math.max(from, earliest - WINDOW_BYTES); i < to; i++) {
            rolling = (rolling << 1) + GEAR[bytes[i] & 0xff];
            if ((rolling & ENDS) == 0 && i >= earliest) {
                return i;
            }
        }
        hash = rolling;
        return to;
    }

    private void add(byte[] bytes, int from, int to) {
        one.update(bytes, from, to - from);
        other.update(bytes, from, to - from);
        length += to - from;
    }

    private void endChunk() {
        chunks.add(new Chunk(length, one.getValue() << Integer.SIZE | other.getValue()));
        one.reset();
        other.reset();
        length = 0;
        hash = 0;
    }

    /// Returns the chunks found so far.
    ///
    /// @param isAtEnd whether the content ends here; if not, the unfinished last chunk is left out
    List<Chunk> chunks(boolean isAtEnd) {
        if (isAtEnd && length > 0) {
            endChunk();
        }
        return chunks;
    }

    /// Computes the checksum [Chunk#sum] for the bytes of one chunk.
    static long sum(Bytes chunk) {
        Chunker whole = new Chunker();
        whole.add(chunk.unsafeArray(), 0, chunk.size());
        return whole.chunks(true).getFirst().sum();
    }
}
