package dev.lockstep.replication.scan;

import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/// The queue that passes change hints from the file watcher to the control loop. It is separate from the queue of
/// commits, so that a million new files do not delay commits. Thread-safe.
///
/// When a burst of changes fills the queue, one hint is added that requests a scan of the whole folder. Further
/// hints are dropped until the control loop has taken that hint. Hints for files that are saved outside the
/// directories of the burst are still queued, because the full scan might take minutes to reach those files.
public final class Hints {
    static final int BYTES_MAX = HeapBudget.EVENTS.bytes();
    /// The queue overflows at this size. The rest is reserved for the files that are saved beside the burst.
    static final int BURST_BYTES_MAX = BYTES_MAX / 4 * 3;

    private static final int HINT_BYTES = 32;

    /// A burst of changes is assumed if more than this many consecutive close events come from the same
    /// directory.
    private static final int RUN_MAX = 32;

    private final Queue<Hint> waiting = new ArrayDeque<>();

    /// When the queue overflows, hints are dropped and one request for a full scan is queued instead. This field
    /// is that request, or null if no hints are being dropped.
    private @Nullable Hint everything;

    private RelativePath runDirectory = RelativePath.ROOT;
    private int run;
    private long taken;
    private int bytes;

    /// Adds a hint, and returns whether the queue was empty before.
    public synchronized boolean add(Hint hint) {
        if (everything == null && bytes < BURST_BYTES_MAX) {
            enqueue(hint);
            return waiting.size() == 1;
        }
        if (everything == null) {
            everything = new Hint.DirtySubtree(RelativePath.ROOT);
            enqueue(everything);
            run = 0;
        }
        if (countOutsideBurst(hint) && bytes + heapBytes(hint) <= BYTES_MAX) {
            enqueue(hint);
        }
        return false;
    }

    private void enqueue(Hint hint) {
        waiting.add(hint);
        bytes += heapBytes(hint);
    }

    static int heapBytes(Hint hint) {
        return HINT_BYTES
                + switch (hint) {
                    case Hint.Dirty dirty -> dirty.path().ownHeapBytes();
                    case Hint.DirtySubtree subtree -> subtree.path().ownHeapBytes();
                    case Hint.Moved moved ->
                        moved.from().ownHeapBytes() + moved.to().ownHeapBytes();
                    case Hint.EverythingDirty _, Hint.Unwatched _, Hint.RootGone _ -> 0;
                };
    }

    private boolean countOutsideBurst(Hint hint) {
        if (!(hint instanceof Hint.Dirty(RelativePath path, Hint.Cause cause)) || cause != Hint.Cause.CLOSED) {
            return false;
        }
        run = path.parent().equals(runDirectory) ? run + 1 : 1;
        runDirectory = path.parent();
        return run <= RUN_MAX;
    }

    /// Removes and returns up to `limit` hints, oldest first.
    public synchronized List<Hint> take(int limit) {
        List<Hint> some = new ArrayList<>();
        while (some.size() < limit && !waiting.isEmpty()) {
            some.add(waiting.remove());
            bytes -= heapBytes(some.getLast());
            everything = some.getLast().equals(everything) ? null : everything;
        }
        taken += some.size();
        return some;
    }

    /// Returns the total number of hints that have been queued so far.
    synchronized long added() {
        return taken + waiting.size();
    }

    synchronized long taken() {
        return taken;
    }

    synchronized boolean isFull() {
        return everything != null;
    }

    public synchronized int size() {
        return waiting.size();
    }
}
