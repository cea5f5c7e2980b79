package dev.lockstep.disk.content;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.read.OpenFile;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/// A durable queue (outbox) of history records that are waiting to be committed. Each record describes a local
/// change that this node has reverted. The code calls such a history record a "line". The queue is the file
/// `undone-index/unsent` in the state directory, and only the batch that is being sent is held in memory.
///
/// The file is append-only, and is deleted once the queue is empty. Each frame in the file consists of a length,
/// a checksum, the offset of the first unsent frame at the time of writing, and one history record. A frame
/// without a history record only advances that offset.
///
/// Thread-safe. The lock is held during I/O, so the control loop may only call [#count].
public final class UnsentRecords {
    private static final RelativePath FILE = UndoneIndex.DIRECTORY.child(Name.of("unsent"));
    private static final int HEAD_BYTES = 2 * Integer.BYTES + Long.BYTES;
    private static final int LINE_BYTES_MAX = 4 << 20;

    private final FolderRoot state;
    private long firstOffset;
    /// The file offset just after the last complete frame.
    private long endOffset;

    private final AtomicLong count = new AtomicLong();

    /// A batch of the oldest queued history records, which have not been sent to the cluster yet.
    ///
    /// @param endOffset the file offset just after the last of these records
    public record Batch(List<Bytes> lines, long endOffset) {}

    private record Stored(long firstOffset, Bytes line) {
        int sizeBytes() {
            return HEAD_BYTES + line.size();
        }
    }

    /// Loads the queue that the previous run of the node has left.
    UnsentRecords(FolderRoot state) throws IOException {
        this.state = state;
        if (state.stat(FILE) == null) {
            return;
        }
        try (FileHandle file = state.openRead(FILE)) {
            for (Stored one = read(file, 0); one != null; one = read(file, endOffset)) {
                firstOffset = one.firstOffset();
                endOffset += one.sizeBytes();
            }
            long at = firstOffset;
            for (Stored one = read(file, at); one != null; one = read(file, at)) {
                count.addAndGet(one.line().size() == 0 ? 0 : 1);
                at += one.sizeBytes();
            }
        }
    }

    public long count() {
        return count.get();
    }

    /// Appends a history record to the queue. The record is durable when this method returns.
    ///
    /// @param line the encoded history record, which must not be empty
    public synchronized void add(Bytes line) throws IOException {
        append(new Stored(firstOffset, line));
        count.incrementAndGet();
    }

    /// Returns the oldest unsent history records without removing them.
    ///
    /// @param bytesMax no further record is added once the batch has reached this size
    public synchronized Batch oldest(int linesMax, int bytesMax) throws IOException {
        List<Bytes> lines = new ArrayList<>();
        long at = firstOffset;
        long bytes = 0;
        if (state.stat(FILE) != null) {
            try (FileHandle file = state.openRead(FILE)) {
                for (Stored one = read(file, at);
                        one != null && at < endOffset && lines.size() < linesMax && bytes < bytesMax;
                        one = read(file, at)) {
                    if (one.line().size() > 0) {
                        lines.add(one.line());
                    }
                    bytes += one.line().size();
                    at += one.sizeBytes();
                }
            }
        }
        if (lines.isEmpty() && count.get() > 0) {
            clear();
            throw new IOException("the history lacks some reverted changes, because this file is missing or damaged: "
                    + state.location().resolve(FILE.toString()));
        }
        return new Batch(lines, at);
    }

    /// Removes a batch from the queue. The batch must be the most recent result of [#oldest].
    public synchronized void sent(Batch batch) throws IOException {
        if (count.get() <= batch.lines().size() || state.stat(FILE) == null) {
            clear();
            return;
        }
        append(new Stored(batch.endOffset(), Bytes.EMPTY));
        firstOffset = batch.endOffset();
        count.addAndGet(-batch.lines().size());
    }

    private void clear() throws IOException {
        state.unlinkIfThere(FILE);
        firstOffset = 0;
        endOffset = 0;
        count.set(0);
    }

    private void append(Stored record) throws IOException {
        boolean isNew = state.stat(FILE) == null;
        if (isNew) {
            clear();
            UndoneFiles.makeDirectory(state, FILE.parent());
        }
        try (FileHandle file = isNew ? state.createExclusive(FILE, 0600) : state.openAppend(FILE)) {
            if (file.stamp().sizeBytes() != endOffset) {
                // A crash or a full disk has left an incomplete frame at the end of the file.
                file.truncate(endOffset);
            }
            Stored stored = isNew ? new Stored(0, record.line()) : record;
            file.write(encode(stored), endOffset);
            file.datasync();
        }
        if (endOffset == 0) {
            state.fsyncDirectory(FILE.parent());
        }
        endOffset += record.sizeBytes();
    }

    private static ByteBuffer encode(Stored record) {
        return ByteBuffer.allocate(record.sizeBytes())
                .putInt(record.line().size())
                .putInt(checksum(record))
                .putLong(record.firstOffset())
                .put(record.line().buffer())
                .flip();
    }

    /// Reads the frame at an offset. Returns null at the end of the file, or if the frame is incomplete or
    /// corrupt.
    private static @Nullable Stored read(FileHandle file, long offset) throws IOException {
        OpenFile all = new OpenFile(file, file.stamp().sizeBytes(), null);
        ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES);
        all.read(head, offset);
        int size = head.getInt(0);
        if (head.hasRemaining() || size < 0 || size > LINE_BYTES_MAX) {
            return null;
        }
        ByteBuffer line = ByteBuffer.allocate(size);
        all.read(line, offset + HEAD_BYTES);
        Stored record = new Stored(
                head.getLong(2 * Integer.BYTES), Bytes.copyOf(line.duplicate().flip()));
        return !line.hasRemaining() && checksum(record) == head.getInt(Integer.BYTES) ? record : null;
    }

    private static int checksum(Stored record) {
        CRC32C sum = new CRC32C();
        sum.update(ByteBuffer.allocate(Long.BYTES).putLong(record.firstOffset()).flip());
        sum.update(record.line().buffer());
        return (int) sum.getValue();
    }
}
