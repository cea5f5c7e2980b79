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

    /// The pause during a burst of at least `LONG_EVENTS`, and while the node itself is writing many files. Each
    /// read starts a turn of the control loop, which has a fixed cost.
    static final long LONG_PAUSE_NANOS = 20_000_000;

    static final int LONG_EVENTS = 1024;

    private final LongBurst placing = new LongBurst(EVENTS);
    private final LongBurst writing = new LongBurst(LONG_EVENTS);
    private int events;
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
        boolean isPlacing = placing.take(own, gapNanos, nowNanos);
        boolean isWriting = writing.take(read, gapNanos, nowNanos);
        if (!isPlacing && deletions >= EVENTS && !hints.isEmpty()) {
            return DELETING_PAUSE_NANOS;
        }
        return isPlacing || isWriting ? LONG_PAUSE_NANOS : events >= EVENTS ? PAUSE_NANOS : 0;
    }

    /// Records that the pause has ended and the next read begins.
    void resumed(long nowNanos) {
        resumedNanos = nowNanos;
    }

    private static boolean isDeletion(Hint hint) {
        return hint instanceof Hint.Dirty dirty && dirty.cause() == Hint.Cause.DELETED;
    }

    /// A burst that outlasts short gaps. The node writes bulk work in slices, and programs wait for the disk.
    private static final class LongBurst {
        private static final long GAP_NANOS_MAX = 250_000_000;

        /// One read has to return this many events to prolong the burst.
        private static final int PROLONGING_EVENTS = 16;

        private final int eventsMin;
        private int events;

        /// Until this time, events belong to the burst, however few they are.
        private OptionalLong untilNanos = OptionalLong.empty();

        /// @param eventsMin the number of events in quick succession that begins the burst
        LongBurst(int eventsMin) {
            this.eventsMin = eventsMin;
        }

        /// Counts the events of one read, and returns whether they belong to the burst.
        boolean take(int read, long gapNanos, long nowNanos) {
            events = read == 0 ? 0 : read + (gapNanos < PAUSE_NANOS ? events : 0);
            boolean isInBurst = untilNanos.isPresent() && untilNanos.getAsLong() - nowNanos > 0;
            if (events >= eventsMin || (isInBurst && read >= PROLONGING_EVENTS)) {
                events = 0;
                untilNanos = OptionalLong.of(nowNanos + GAP_NANOS_MAX);
                return true;
            }
            return isInBurst && read > 0;
        }
    }
}
