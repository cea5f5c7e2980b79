package dev.lockstep.replication.scan.compare;

import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import java.time.Instant;
import java.time.InstantSource;

/// Decides whether an unchanged stamp means unchanged bytes: the problem that Git calls "racily clean". Thread-safe.
public final class StampProof {
    private final long tickNanos;
    private final InstantSource wallClock;
    private volatile long doubtedFromNanos;
    private volatile long doubtedToNanos = -1;
    private volatile long doubtedAfterIndex = Long.MAX_VALUE;
    private volatile long unwatchedFromNanos;
    private volatile long unwatchedToNanos = -1;

    /// @param tickNanos resolution of the clock that sets ctimes, see [FolderRoot#clockTickNanos]
    public StampProof(long tickNanos, InstantSource wallClock) {
        this.tickNanos = tickNanos;
        this.wallClock = wallClock;
    }

    /// Has files read again whose ctime is between two times, even if their stamps are unchanged: after a power loss
    /// a file can have its stamp and not its bytes. No files if the second time is before the first.
    ///
    /// @param afterIndex also those with a revision after this log index, whatever the clock has shown
    public void doubt(long fromNanos, long toNanos, long afterIndex) {
        doubtedAfterIndex = afterIndex;
        doubtedFromNanos = fromNanos;
        doubtedToNanos = toNanos;
    }

    /// Has files read once that this node placed since a time. It took their stamps across its own rename, so only an
    /// event would show a write in that moment, and the events are lost.
    public void doubtPlacedSince(long fromNanos) {
        unwatchedFromNanos = fromNanos;
        unwatchedToNanos = nowNanos() + tickNanos;
    }

    /// Whether an unchanged stamp proves that the bytes are unchanged. It does if it was taken at least one clock
    /// tick after the last change. Otherwise a program may have written in the same tick, after the file was read
    /// or placed. Then there is an event, or ctime and mtime are equal, unless the program restored the mtime.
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
                        && (tickNanos == 0 || Math.abs(stamp.ctimeNanos() - stamp.mtimeNanos()) > tickNanos));
    }

    boolean isChangedWithin(Stamp stamp, long nanos) {
        return Math.abs(nowNanos() - stamp.ctimeNanos()) <= nanos;
    }

    private long nowNanos() {
        Instant now = wallClock.instant();
        return now.getEpochSecond() * 1_000_000_000L + now.getNano();
    }

    /// Whether a program could write to the file now without changing its stamp.
    boolean isChangedThisTick(Stamp stamp) {
        return isChangedWithin(stamp, tickNanos);
    }
}
