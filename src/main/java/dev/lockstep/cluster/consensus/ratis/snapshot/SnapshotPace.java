package dev.lockstep.cluster.consensus.ratis.snapshot;

import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.statemachine.impl.SingleFileSnapshotInfo;
import org.jspecify.annotations.Nullable;

/// Decides when the next snapshot is due. Entries since the last snapshot stay on the disk and are read at each
/// start, but each snapshot writes the whole state. Owned by the applying thread, except for
/// [#requestIfCheaper] and [#demand].
public final class SnapshotPace {
    /// Bytes of log that justify writing one byte of a snapshot.
    private static final int LOG_BYTES_FOR_ONE = 2;

    /// A newcomer replays a log that is shorter than this fraction of `bytesMin`.
    private static final int REPLAYED_FRACTION = 16;

    private final long entriesMax;
    private final long bytesMin;
    private long begunIndex;
    private volatile boolean isRequested;
    private volatile long demandedIndex = Long.MAX_VALUE;

    /// Of the log since the last snapshot that was begun.
    private final AtomicLong bytes = new AtomicLong();

    /// Of the log between the last snapshot that was finished and the last one that was begun.
    private final AtomicLong unfinishedBytes = new AtomicLong();

    /// @param entriesMax due after that many entries, however small
    /// @param bytesMin   not due before that many bytes of log, unless `entriesMax` is reached
    public SnapshotPace(long entriesMax, long bytesMin) {
        this.entriesMax = entriesMax;
        this.bytesMin = bytesMin;
    }

    public void applied(int sizeBytes) {
        bytes.addAndGet(sizeBytes);
    }

    /// Makes a snapshot due if a newcomer would catch up faster by it than by the log since the last one. Replaying
    /// a byte of log costs several times as much as writing and loading a byte of a snapshot. Any thread.
    ///
    /// @param snapshotBytes the estimated size of a new snapshot
    /// @return whether the newcomer should wait for the next snapshot, which may have been begun already
    public boolean requestIfCheaper(long snapshotBytes) {
        long replayedBytesMax = Math.max(bytesMin / REPLAYED_FRACTION, snapshotBytes / 2);
        long newBytes = bytes.get();
        isRequested = newBytes > replayedBytesMax;
        return newBytes + unfinishedBytes.get() > replayedBytesMax;
    }

    /// Makes one attempt due at a snapshot that includes the log index. Any thread.
    public void demand(long logIndex) {
        demandedIndex = logIndex;
    }

    /// @param last the newest snapshot, null without one
    public boolean isDue(long appliedIndex, @Nullable SingleFileSnapshotInfo last) {
        long lastBytes = last == null ? 0 : last.getFile().getFileSize();
        return (isRequested && bytes.get() > bytesMin / REPLAYED_FRACTION)
                || (appliedIndex >= demandedIndex && (last == null || last.getIndex() < demandedIndex))
                || appliedIndex - begunIndex >= entriesMax
                || bytes.get() >= Math.max(bytesMin, LOG_BYTES_FOR_ONE * lastBytes);
    }

    /// Called when a snapshot at that index was loaded or is being written. If writing fails, for example on a
    /// full disk, the next snapshot is due after the same amount of log.
    public void begun(long logIndex) {
        begunIndex = logIndex;
        unfinishedBytes.addAndGet(bytes.get());
        bytes.set(0);
        isRequested = false;
        demandedIndex = Long.MAX_VALUE;
    }

    /// Called when the snapshot that was begun last is in use.
    public void finished() {
        unfinishedBytes.set(0);
    }
}
