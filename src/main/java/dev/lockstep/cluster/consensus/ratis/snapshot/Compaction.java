package dev.lockstep.cluster.consensus.ratis.snapshot;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;
import org.apache.ratis.server.raftlog.RaftLog;

/// Decides up to which index the log is compacted after a snapshot.
///
/// The entries since the previous snapshot are kept, so that a member that was briefly offline can catch up from
/// the log. If these entries take more space than the snapshot, only the newest entries are kept. A member that
/// is further behind catches up faster from the snapshot.
///
/// Compaction waits for a follower that is catching up after a snapshot (see `SnapshotCatchUp`), but only until
/// the log has grown by a certain amount. A follower that is slower than the growth of the log would never catch
/// up anyway.
///
/// Only the thread that applies log entries uses this class.
public final class Compaction {
    /// Compaction stops waiting for a slow follower once this many new entries have been applied. Ratis uses
    /// about 100 bytes of heap for each entry in the log.
    private static final long DELAYED_ENTRIES_MAX = 100_000;

    /// Compaction stops waiting for a slow follower once the log has grown by this multiple of `keptBytes`. That
    /// field is the amount of old log that is normally kept after a snapshot.
    private static final int DELAYED_BYTES_FACTOR = 8;

    /// The maximum number of remembered positions up to which the log can be compacted. A position is recorded
    /// each time the log grows by `keptBytesMin / 16`. This many positions cover 16 GiB of log.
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

    /// @param bytes the total size of the commands that this process has applied up to `index`
    private record Position(long index, long bytes) {}

    /// @param keptBytesMin how many bytes of old log entries may always be kept after a snapshot. More are kept
    ///     only if the snapshot is larger than this
    /// @param neededIndex supplies the first log index that a follower still needs after it has received a
    ///     snapshot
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

    /// Called when a snapshot at `index` is started.
    public void begun(long index) {
        begun = new Position(index, applied.bytes());
    }

    /// Called when the most recently started snapshot is finished.
    ///
    /// @param previousIndex the log index of the previous snapshot, or a negative number if there is none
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

    /// Cancels a pending compaction when a snapshot is loaded. Ratis would close the log if the compaction index
    /// were lower than the index of the loaded snapshot.
    public void loaded() {
        dueIndex = RaftLog.INVALID_LOG_INDEX;
    }

    /// @return the index up to which the log should be compacted now, or a negative number for no compaction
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
