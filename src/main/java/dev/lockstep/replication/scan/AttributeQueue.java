package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.Subtree;
import java.io.ByteArrayOutputStream;
import java.util.Map;
import java.util.function.ObjLongConsumer;

/// The paths of a bulk change of attributes, such as `chmod -R`, in the order of their events. No other change waits
/// for them, so they are kept apart from the [DirtyPaths], and spill to disk. Only the control loop uses this class.
final class AttributeQueue {
    private static final int SLICE_BYTES_MAX = 64 << 10;

    private final int sliceMax;

    /// The paths of each slice, each followed by a zero byte. The key is the sequence number of the first event.
    private final SpillingMap<Long, Bytes> slices;

    private final ByteArrayOutputStream newest = new ByteArrayOutputStream();
    private long newestSequence;
    private int newestPaths;
    private int size;

    /// The deepest path at or below which all queued paths are.
    private RelativePath top = RelativePath.ROOT;

    private long oldestSequence;

    AttributeQueue(HeapBounds bounds) {
        this.sliceMax = bounds.sliceMax();
        this.slices = bounds.workspace()
                .map(
                        Codec.NUMBER,
                        Codec.BYTES,
                        bounds.bytesMax(HeapBudget.DIRTY_PATHS) / 3,
                        (_, paths) -> paths.heapBytes());
    }

    void add(RelativePath path, long sequence) {
        if (size++ == 0) {
            top = path;
            oldestSequence = sequence;
        }
        while (!path.startsWith(top)) {
            top = top.parent();
        }
        newestSequence = newestPaths++ == 0 ? sequence : newestSequence;
        newest.writeBytes(path.toBytes().unsafeArray());
        newest.write(0);
        if (newestPaths == sliceMax || newest.size() > SLICE_BYTES_MAX) {
            endSlice();
        }
    }

    private void endSlice() {
        slices.put(newestSequence, Bytes.wrap(newest.toByteArray()));
        newest.reset();
        newestPaths = 0;
    }

    /// Removes the oldest paths, and passes each to `taken` with a lower bound of its sequence number.
    void takeSlice(ObjLongConsumer<RelativePath> taken) {
        if (size > 0 && slices.isEmpty()) {
            endSlice();
        }

        for (Map.Entry<Long, Bytes> slice : slices.after(null, 1)) {
            slices.remove(slice.getKey());
            oldestSequence = slice.getKey() + 1;
            Bytes paths = slice.getValue();
            for (int from = 0, to = 0; to < paths.size(); to++) {
                if (paths.at(to) == 0) {
                    taken.accept(RelativePath.of(paths.slice(from, to)), slice.getKey());
                    from = to + 1;
                    size--;
                }
            }
        }
    }

    /// Returns a lower bound of the sequence numbers in the subtree, or [Long#MAX_VALUE] if it has no queued
    /// path.
    long oldestSequence(Subtree subtree) {
        return size() > 0 && (top.startsWith(subtree.top()) || subtree.top().startsWith(top))
                ? oldestSequence
                : Long.MAX_VALUE;
    }

    int size() {
        return size;
    }
}
