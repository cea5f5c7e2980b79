package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.content.Receiver;
import dev.lockstep.disk.content.chunks.Chunk;
import dev.lockstep.disk.content.read.OpenContent;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Delta transfer: finds the chunks of a download that a local file already contains, so that they do not have to
/// be fetched. The local file is usually the previous revision. Only one thread at a time may use an instance.
final class DeltaFetch implements Pulls.Chunks, AutoCloseable {
    /// The maximum size of a local file that is searched for moved chunks. In a larger file, only chunks at an
    /// unchanged offset are found, because a table of all chunks would need too much memory.
    private static final long SEARCHED_BYTES_MAX = 32L << 30;

    private final OpenContent own;
    private final long sizeBytes;
    private final Wanted wanted;
    private final Deque<Chunk> ahead = new ArrayDeque<>();
    /// How far the last matching chunk has moved: its offset in the local file minus its offset in the file that
    /// is being downloaded.
    private long shift;
    /// The offsets of the chunks that the local file already has at the right offset. An offset is removed when
    /// the download reaches that chunk.
    private final Set<Long> unmoved = new HashSet<>();

    /// A copy of the local file, which the download turns into the new file by overwriting the changed chunks.
    /// Unchanged chunks are read from this copy rather than from the original, so that the digest covers exactly
    /// the bytes of the result.
    private @Nullable OpenContent copy;

    private boolean isLost;
    private boolean isUsable = true;
    private @Nullable Map<Chunk, Long> offsets;

    /// Lists the chunks of the file that is being downloaded.
    @FunctionalInterface
    interface Wanted {
        /// Returns at least one chunk. The first chunk begins at the offset `from`.
        List<Chunk> chunks(long from) throws IOException;
    }

    /// @param own the local file
    /// @param sizeBytes the size of the file that is being downloaded
    DeltaFetch(OpenContent own, long sizeBytes, Wanted wanted) {
        this.own = own;
        this.sizeBytes = sizeBytes;
        this.wanted = wanted;
    }

    /// The result of searching for one chunk.
    ///
    /// @param own the bytes of the chunk, or null if the local file does not contain them
    record Found(int length, @Nullable Bytes own) {}

    static Found absent(long from, long sizeBytes) {
        return new Found((int) Math.min(Chunk.LENGTH_MAX, sizeBytes - from), null);
    }

    /// Searches for the chunk that begins at `from`. Must be called for each chunk in order.
    @Override
    public Found next(long from) {
        try {
            return isUsable ? find(from) : absent(from, sizeBytes);
        } catch (IOException unusable) {
            // The local file is being written, or the peer cannot list the chunks. Fetch all remaining chunks.
            isUsable = false;
            return absent(from, sizeBytes);
        }
    }

    private Found find(long from) throws IOException {
        if (ahead.isEmpty()) {
            ahead.addAll(wanted.chunks(from));
        }
        Chunk chunk = ahead.removeFirst();
        Bytes bytes = read(chunk, from + shift, from);
        if (bytes == null && isLost) {
            // Two chunks in a row do not match, so bytes were probably inserted or removed. Search at all
            // offsets.
            Long offset = offsets().get(chunk);
            if (offset != null) {
                bytes = read(chunk, offset, from);
                shift = offset - from;
            }
        }
        isLost = bytes == null;
        if (bytes != null && shift == 0) {
            unmoved.add(from);
        }
        return new Found(chunk.length(), bytes);
    }

    /// Passes the next chunk to the receiver. If the local file has one of the first chunks at the right offset,
    /// it probably has most other chunks at the right offsets too. The receiver then starts with a copy of the
    /// local file, and writes only the differences.
    @Override
    public void write(ByteBuffer chunk, Receiver receiver) throws IOException {
        if (receiver.received() == 0 && !unmoved.isEmpty() && own.sizeBytes() <= 2 * sizeBytes) {
            unmoved.clear();
            try {
                copy = receiver.beginWith(own);
            } catch (IOException changed) {
                // The local file could not be copied, so every chunk has to be written.
            }
        }
        if (unmoved.remove(receiver.received()) && copy != null) {
            receiver.keep(chunk);
        } else {
            receiver.write(chunk);
        }
    }

    private @Nullable Bytes read(Chunk chunk, long at, long from) throws IOException {
        if (at < 0 || at + chunk.length() > own.sizeBytes()) {
            return null;
        }
        ByteBuffer target = ByteBuffer.allocate(chunk.length());
        (at == from && copy != null ? copy : own).read(target, at);
        Bytes bytes = Bytes.wrap(target.array());
        return chunk.is(bytes) ? bytes : null;
    }

    private Map<Chunk, Long> offsets() throws IOException {
        if (offsets == null) {
            offsets = new HashMap<>();
            long at = 0;
            for (Chunk chunk : Chunk.cut(own, 0, own.sizeBytes() > SEARCHED_BYTES_MAX ? 0 : own.sizeBytes())) {
                offsets.putIfAbsent(chunk, at);
                at += chunk.length();
            }
        }
        return offsets;
    }

    @Override
    public void close() {
        own.close();
    }
}
