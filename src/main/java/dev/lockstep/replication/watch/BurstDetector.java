package dev.lockstep.replication.watch;

import java.util.List;
import java.util.OptionalLong;

/// Detects bursts of inotify events, and batches them by pausing between two reads. Without the pauses, every
/// event would wake the reader thread and the control loop, and the events of one file would arrive separately.
/// Not thread-safe.
final class BurstDetector {
    /// The number of events in quick succession that counts as a burst.
    static final int EVENTS = 64;

    /// The pause between two reads during a burst. The kernel queues 16,384 events by default, and no program
    /// causes that many in this time.
    static final long PAUSE_NANOS = 2_000_000;
    /// The pause during a burst of deletions. It is longer than `PAUSE_NANOS`, because a slow disk needs
    /// milliseconds for each deletion, and each batch becomes a separate commit.
    static final long DELETING_PAUSE_NANOS = 40_000_000;

    /// The pause while the node itself is writing many files to the folder. Their events need no prompt answer.
    static final long PLACING_PAUSE_NANOS = 20_000_000;

    /// The node writes bulk work in slices, between which it receives commits. Its burst outlasts gaps of this length.
    private static final long PLACING_GAP_NANOS = 250_000_000;

    private int events;
    private int placings;

    /// Until this time, the node's own events belong to a burst, however few they are.
    private OptionalLong placingUntilNanos = OptionalLong.empty();

    private int deletions;
    private long resumedNanos;

    /// Returns how long to pause before the next read, or 0 if there is no burst.
    ///
    /// @param read the number of events that the last read returned
    /// @param own how many of them are about the staging directory
    /// @param hints the hints that were created from those events
    long pauseNanos(int read, int own, List<Hint> hints, long nowNanos) {
        long gapNanos = nowNanos - resumedNanos;
        events = read + (gapNanos < PAUSE_NANOS / 2 ? Math.min(events, EVENTS) : 0);
        deletions = hints.stream().allMatch(BurstDetector::isDeletion)
                ? hints.size() + (gapNanos < DELETING_PAUSE_NANOS / 2 ? Math.min(deletions, EVENTS) : 0)
                : 0;
        if (isPlacing(own, gapNanos, nowNanos)) {
            return PLACING_PAUSE_NANOS;
        }
        if (deletions >= EVENTS && !hints.isEmpty()) {
            return DELETING_PAUSE_NANOS;
        }
        return events >= EVENTS ? PAUSE_NANOS : 0;
    }

    private boolean isPlacing(int own, long gapNanos, long nowNanos) {
        placings = own == 0 ? 0 : own + (gapNanos < PAUSE_NANOS ? Math.min(placings, EVENTS) : 0);
        boolean isInBurst = placingUntilNanos.isPresent() && placingUntilNanos.getAsLong() - nowNanos > 0;
        if (placings >= EVENTS || (isInBurst && own >= EVENTS / 4)) {
            placingUntilNanos = OptionalLong.of(nowNanos + PLACING_GAP_NANOS);
            return true;
        }
        return isInBurst && own > 0;
    }

    /// Records that the pause has ended and the next read begins.
    void resumed(long nowNanos) {
        resumedNanos = nowNanos;
    }

    private static boolean isDeletion(Hint hint) {
        return hint instanceof Hint.Dirty dirty && dirty.cause() == Hint.Cause.DELETED;
    }
}
