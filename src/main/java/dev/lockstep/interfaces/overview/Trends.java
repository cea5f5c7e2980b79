package dev.lockstep.interfaces.overview;

import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongBinaryOperator;
import java.util.stream.LongStream;

/// Records the last 24 hours of this node's activity in a ring buffer with one slot per minute, and the number of
/// changes in each second of the last minute. The buffer is in memory, so it is empty after a restart. Thread-safe.
public final class Trends {
    static final int MINUTES = 24 * 60;
    static final int SECONDS = 60;

    private final InstantSource clock;
    private final Ring recent = new Ring(SECONDS, Long::sum);
    private final Ring changed = new Ring(MINUTES, Long::sum);
    private final Ring sent = new Ring(MINUTES, Long::sum);
    private final Ring lags = new Ring(MINUTES, Math::max);
    private final Ring history = new Ring(MINUTES, Math::max);
    private final long firstMinute;
    private long changes;
    private long sentBytes;

    /// The figures of consecutive minutes, up to the current minute.
    ///
    /// @param firstMinute the minute of the first value, in minutes since 1970
    /// @param changes the number of entries that commits have changed
    /// @param lag the largest measured number of commits that were not yet written to this node's folder
    /// @param historyBytes the largest measured disk usage of the old versions
    public record Day(
            long firstMinute, List<Long> changes, List<Long> sentBytes, List<Long> lag, List<Long> historyBytes) {}

    /// Values for a fixed number of consecutive periods. Writing to a new period reuses the slot of an old one.
    private static final class Ring {
        private final long[] periods;
        private final long[] values;
        private final LongBinaryOperator combination;

        /// @param combination combines two values of the same period
        Ring(int size, LongBinaryOperator combination) {
            this.periods = new long[size];
            this.values = new long[size];
            this.combination = combination;
        }

        void add(long period, long value) {
            int slot = Math.floorMod(period, periods.length);
            values[slot] = combination.applyAsLong(get(period), value);
            periods[slot] = period;
        }

        long get(long period) {
            int slot = Math.floorMod(period, periods.length);
            return periods[slot] == period ? values[slot] : 0;
        }

        List<Long> between(long first, long last) {
            return LongStream.rangeClosed(first, last).mapToObj(this::get).toList();
        }
    }

    public Trends(InstantSource clock) {
        this.clock = clock;
        this.firstMinute = minute();
    }

    private long minute() {
        return TimeUnit.MILLISECONDS.toMinutes(clock.millis());
    }

    private long second() {
        return TimeUnit.MILLISECONDS.toSeconds(clock.millis());
    }

    public synchronized void changed(int entries) {
        changes += entries;
        recent.add(second(), entries);
        changed.add(minute(), entries);
    }

    /// Records a measurement. Call this several times per minute.
    ///
    /// @param totalSentBytes the bytes sent since the node started
    public synchronized void measured(long totalSentBytes, long lag, long historyBytes) {
        sent.add(minute(), Math.max(0, totalSentBytes - sentBytes));
        lags.add(minute(), lag);
        history.add(minute(), historyBytes);
        sentBytes = Math.max(sentBytes, totalSentBytes);
    }

    /// Returns the number of entries that commits have changed since the node started.
    public synchronized long changes() {
        return changes;
    }

    /// Returns the number of changes by Unix second. Seconds without changes are omitted.
    synchronized Map<Long, Long> lastMinute() {
        Map<Long, Long> found = new TreeMap<>();
        long now = second();
        LongStream.rangeClosed(now - SECONDS + 1, now).forEach(second -> found.put(second, recent.get(second)));
        found.values().removeIf(count -> count == 0);
        return found;
    }

    public synchronized Day day() {
        long now = minute();
        long first = Math.clamp(firstMinute, now - MINUTES + 1, now);
        return new Day(
                first,
                changed.between(first, now),
                sent.between(first, now),
                lags.between(first, now),
                history.between(first, now));
    }
}
