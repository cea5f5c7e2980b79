package dev.lockstep.replication.scan.compare;

import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import java.time.Instant;
import java.time.InstantSource;

/// Decides whether unchanged stat data proves that the content of a file is unchanged. Git calls this the "racily
/// clean" problem. Thread-safe.
public final class StampProof {
    private static final long SECOND_NANOS = 1_000_000_000L;

    private final long tickNanos;
    private final InstantSource wallClock;
    private volatile long doubtedFromNanos;
    private volatile long doubtedToNanos = -1;
    private volatile long doubtedAfterIndex = Long.MAX_VALUE;
    private volatile long unwatchedFromNanos;
    private volatile long unwatchedToNanos = -1;

    /// @param tickNanos the resolution of the clock that sets ctimes; see `FolderRoot.clockTickNanos`
    public StampProof(long tickNanos, InstantSource wallClock) {
        this.tickNanos = tickNanos;
        this.wallClock = wallClock;
    }

    /// Forces files with a ctime in the given range to be read again, even if their stat data is unchanged. After
    /// a power loss, a file can have the right stat data but the wrong bytes. If `toNanos` is before `fromNanos`,
    /// the range is empty.
    ///
    /// @param afterIndex files with a revision after this log index are read again too, regardless of their ctime
    public void doubt(long fromNanos, long toNanos, long afterIndex) {
        doubtedAfterIndex = afterIndex;
        doubtedFromNanos = fromNanos;
        doubtedToNanos = toNanos;
    }

    /// Makes the scan read, once, each file that this node has written to the folder since the given time. Call
    /// this if the inotify events of that period are lost.
    ///
    /// The node renames a file into the folder first, and records its stat data afterwards. A program's write
    /// between those two actions can be detected only by its event or by reading the file.
    public void doubtPlacedSince(long fromNanos) {
        unwatchedFromNanos = fromNanos;
        unwatchedToNanos = nowNanos() + tickNanos;
    }

    /// Returns whether unchanged stat data proves that the content is unchanged.
    ///
    /// The proof is certain if the stat data was recorded at least one clock tick after the last change.
    /// Otherwise a program may have written to the file within the same tick, just after this node read or wrote
    /// the file.
    ///
    /// This method suspects such a write if inotify has reported a write, or if ctime and mtime are equal.
    /// Comparing the times misses a write by a program that restores the mtime afterwards.
    boolean isProof(IndexRecord record, Stamp stamp, Cause cause) {
        if ((doubtedFromNanos <= stamp.ctimeNanos() && stamp.ctimeNanos() <= doubtedToNanos)
                || record.revision().logIndex() > doubtedAfterIndex) {
            return false;
        }
        if (unwatchedFromNanos <= stamp.ctimeNanos() && stamp.ctimeNanos() <= unwatchedToNanos) {
            return record.isSettled();
        }
        return record.isSettled()
                || stamp.sizeBytes() == 0
                || (cause != Cause.WRITTEN
                        && (tickOf(stamp) == 0 || Math.abs(stamp.ctimeNanos() - stamp.mtimeNanos()) > tickOf(stamp)));
    }

    boolean isChangedWithin(Stamp stamp, long nanos) {
        return Math.abs(nowNanos() - stamp.ctimeNanos()) <= nanos;
    }

    /// Returns whether the file was changed in a clock tick before this time, or before the clock was set back.
    public boolean isOlderThan(Stamp stamp, long nanos) {
        return stamp.ctimeNanos() + tickOf(stamp) < nanos || stamp.ctimeNanos() > nowNanos() + SECOND_NANOS;
    }

    public long nowNanos() {
        Instant now = wallClock.instant();
        return now.getEpochSecond() * 1_000_000_000L + now.getNano();
    }

    /// Returns whether the file changed within the current clock tick, so that another write might not change its
    /// ctime.
    public boolean isChangedThisTick(Stamp stamp) {
        return isChangedWithin(stamp, tickOf(stamp));
    }

    /// The tick was measured in the state directory, but a file may be on another file system. A ctime without
    /// a fraction of a second indicates one such as exFAT, whose clock advances only every one or two seconds.
    private long tickOf(Stamp stamp) {
        return stamp.ctimeNanos() % SECOND_NANOS == 0 ? Math.max(tickNanos, 2 * SECOND_NANOS) : tickNanos;
    }
}
