package dev.lockstep.replication.watch;

import java.util.List;

/// Batches the events of a busy folder, by pauses between two reads. Else each event wakes the reader and the control
/// loop, and the events of one file arrive apart. For one thread.
final class Flood {
    /// So many events without a gap are a flood.
    static final int EVENTS = 64;

    /// The kernel queues 16,384 events by default; no program causes as many in this time.
    static final long PAUSE_NANOS = 2_000_000;
    /// Longer, because a slow disk takes milliseconds for each deletion, and each batch becomes a commit.
    static final long DELETING_PAUSE_NANOS = 40_000_000;

    private int events;
    private int deletions;
    private long resumedNanos;

    /// @param read  the number of events in one read
    /// @param hints that these events gave
    /// @return how long the next read waits; 0 if there is no flood
    long pauseNanos(int read, List<Hint> hints, long nowNanos) {
        long gapNanos = nowNanos - resumedNanos;
        events = read + (gapNanos < PAUSE_NANOS / 2 ? Math.min(events, EVENTS) : 0);
        deletions = hints.stream().allMatch(Flood::isDeletion)
                ? hints.size() + (gapNanos < DELETING_PAUSE_NANOS / 2 ? Math.min(deletions, EVENTS) : 0)
                : 0;
        if (deletions >= EVENTS && !hints.isEmpty()) {
            return DELETING_PAUSE_NANOS;
        }
        return events >= EVENTS ? PAUSE_NANOS : 0;
    }

    /// The next read begins.
    void resumed(long nowNanos) {
        resumedNanos = nowNanos;
    }

    private static boolean isDeletion(Hint hint) {
        return hint instanceof Hint.Dirty dirty && dirty.cause() == Hint.Cause.DELETED;
    }
}
