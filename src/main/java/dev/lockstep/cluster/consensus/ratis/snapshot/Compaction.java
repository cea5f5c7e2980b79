package dev.lockstep.cluster.consensus.ratis.snapshot;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;
import org.apache.ratis.server.raftlog.RaftLog;

/// Decides up to which index the log is compacted after a snapshot.
///
/// The entries since the previous snapshot are kept, so that a member that was away for a moment can catch up by
/// the log. If they are larger than the snapshot, only the newest are kept: for a member that is further behind,
/// the snapshot is cheaper.
///
/// Compaction waits for a follower that is catching up after a snapshot (`SnapshotCatchUp`), but only for a limited
/// amount of log. A follower that is slower than the log grows would never catch up anyway.
///
/// Owned by the applying thread.
public final class Compaction {
    /// Ratis has about 100 bytes on the heap for each entry in the log.
    private static final long DELAYED_ENTRIES_MAX = 100_000;

    /// As a multiple of the bytes that are kept before a snapshot.
    private static final int DELAYED_BYTES_FACTOR = 8;

    /// With 16 marks for each `keptBytesMin`, this covers 16 GiB of log.
    private static final int MARKS_MAX = 4096;

    private static final int MARKS_FOR_KEPT_BYTES = 16;

    private final long keptBytesMin;
    private final LongSupplier neededIndex;
    private final Deque<Position> marks = new ArrayDeque<>();
    private Position applied = new Position(RaftLog.INVALID_LOG_INDEX, 0);
    private Position begun = applied;
    private Position dueSince = applied;
    private long dueIndex = RaftLog.INVALID_LOG_INDEX;
    private long keptBytes;

    /// @param bytes of the commands that were applied up to the index, in this run
    private record Position(long index, long bytes) {}

    /// @param keptBytesMin this much log may be kept before a snapshot, however small that is
    /// @param neededIndex  the first entry that a follower still needs after its snapshot
    public Compaction(long keptBytesMin, LongSupplier neededIndex) {
        this.keptBytesMin = keptBytesMin;
        this.neededIndex = neededIndex;
    }

    public void applied(long index, int sizeBytes) {
        applied = new Position(index, applied.bytes() + sizeBytes);
        long markedBytes = marks.isEmpty() ? 0 : marks.getLast().bytes();
        if (applied.bytes() - markedBytes >= keptBytesMin / MARKS_FOR_KEPT_BYTES) {
            marks.addLast(applied);
        }
        if (marks.size() > MARKS_MAX) {
            marks.removeFirst();
        }
    }

    /// Called when a snapshot at that index is begun.
    public void begun(long index) {
        begun = new Position(index, applied.bytes());
    }

    /// Called when the snapshot that was begun last is finished.
    ///
    /// @param previousIndex of the snapshot before it; negative without one
    public void finished(long previousIndex, long snapshotBytes) {
        keptBytes = Math.max(keptBytesMin, snapshotBytes);
        if (dueIndex < 0) {
            dueSince = applied;
        }
        dueIndex = Math.max(dueIndex, previousIndex);
        while (!marks.isEmpty() && begun.bytes() - marks.getFirst().bytes() >= keptBytes) {
            dueIndex = Math.max(dueIndex, marks.removeFirst().index());
        }
    }

    /// Called when a snapshot is loaded. Ratis closes the log if it is then asked to compact up to a lower index.
    public void loaded() {
        dueIndex = RaftLog.INVALID_LOG_INDEX;
    }

    /// @return the index up to which the log is to be compacted now; negative for none
    public long take() {
        if (dueIndex < 0 || (neededIndex.getAsLong() <= dueIndex && mayWait())) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        long index = dueIndex;
        dueIndex = RaftLog.INVALID_LOG_INDEX;
        return index;
    }

    private boolean mayWait() {
        return applied.index() - dueSince.index() < DELAYED_ENTRIES_MAX
                && applied.bytes() - dueSince.bytes() < DELAYED_BYTES_FACTOR * keptBytes;
    }
}
