package dev.lockstep.cluster.consensus.ratis.snapshot;

import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.jspecify.annotations.Nullable;

/// Decides when the next snapshot is due. This is a trade-off: the entries since the last snapshot use disk space
/// and are read at each start, but each snapshot writes the whole state. Only the thread that applies log entries
/// uses this class, except for [#requestIfCheaper] and [#demand].
public final class SnapshotSchedule {
    /// A snapshot is due when the log has grown by the size of the last snapshot times this factor. A snapshot is
    /// due earlier if the limit on the number of entries is reached.
    private static final int LOG_BYTES_FOR_ONE = 2;

    /// A new member does not wait for a new snapshot if the log since the last snapshot is short. The log always
    /// counts as short below `bytesMin / REPLAYED_FRACTION` bytes.
    private static final int REPLAYED_FRACTION = 16;

    /// Replaying a change costs about as much as replaying this many bytes of file contents.
    private static final int CHANGE_BYTES = 256;

    private final long entriesMax;
    private final long bytesMin;
    private long begunIndex;
    private volatile boolean isRequested;
    private volatile long demandedIndex = Long.MAX_VALUE;

    /// The number of log bytes since the last snapshot was started.
    private long bytes;

    /// The cost of replaying the log since the last snapshot was started, in bytes.
    private final AtomicLong replayBytes = new AtomicLong();

    /// The same cost for the log between the last finished snapshot and the last started snapshot.
    private final AtomicLong unfinishedBytes = new AtomicLong();

    /// @param entriesMax the number of entries after which a snapshot is due, however small the entries are
    /// @param bytesMin the minimum number of log bytes before a snapshot is due, unless `entriesMax` is reached
    public SnapshotSchedule(long entriesMax, long bytesMin) {
        this.entriesMax = entriesMax;
        this.bytesMin = bytesMin;
    }

    public void applied(int sizeBytes) {
        bytes += sizeBytes;
        replayBytes.addAndGet(sizeBytes);
    }

    /// Counts the changes that a log entry has made. A deletion or a new mode takes only a few bytes in the log.
    public void changed(int changes) {
        replayBytes.addAndGet((long) CHANGE_BYTES * changes);
    }

    /// Schedules a snapshot if a new member would catch up faster with a new snapshot than by replaying the log
    /// since the last snapshot. Replaying a byte of the log costs several times as much as writing and loading a
    /// byte of a snapshot. Thread-safe.
    ///
    /// @param snapshotBytes the estimated size of a new snapshot
    /// @return whether the new member should wait for the next snapshot, which may already have been started
    public boolean requestIfCheaper(long snapshotBytes) {
        long replayedBytesMax = Math.max(bytesMin / REPLAYED_FRACTION, snapshotBytes / 2);
        long newBytes = replayBytes.get();
        isRequested = newBytes > replayedBytesMax;
        return newBytes + unfinishedBytes.get() > replayedBytesMax;
    }

    /// Requests one attempt to take a snapshot that includes `logIndex`. Thread-safe.
    public void demand(long logIndex) {
        demandedIndex = logIndex;
    }

    /// @param last the newest snapshot, or null if there is none
    public boolean isDue(long appliedIndex, @Nullable SingleFileSnapshotInfo last) {
        long lastBytes = last == null ? 0 : last.getFile().getFileSize();
        return (isRequested && replayBytes.get() > bytesMin / REPLAYED_FRACTION)
                || (appliedIndex >= demandedIndex && (last == null || last.getIndex() < demandedIndex))
                || appliedIndex - begunIndex >= entriesMax
                || bytes >= Math.max(bytesMin, LOG_BYTES_FOR_ONE * lastBytes);
    }

    /// Called when a snapshot at `logIndex` has been loaded, or when writing such a snapshot begins. If writing
    /// fails, for example on a full disk, the next snapshot is due after the log has grown by the usual amount
    /// again.
    public void begun(long logIndex) {
        begunIndex = logIndex;
        unfinishedBytes.addAndGet(replayBytes.get());
        replayBytes.set(0);
        bytes = 0;
        isRequested = false;
        demandedIndex = Long.MAX_VALUE;
    }

    /// Called when the most recently started snapshot is complete and in use.
    public void finished() {
        unfinishedBytes.set(0);
    }
}
