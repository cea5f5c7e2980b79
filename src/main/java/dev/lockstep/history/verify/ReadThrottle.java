package dev.lockstep.history.verify;

import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Throttles background reads so that they do not slow down other programs. Reading is active for at most one
/// twentieth of the time, and is limited to 8 MiB/s. Not thread-safe.
public final class ReadThrottle implements LongConsumer {
    private static final long SHARE = 20;
    private static final long BYTES_PER_SECOND = 8 << 20;
    /// The minimum length of a pause, because many short pauses cost more than they save.
    private static final Duration REST_MIN = Duration.ofMillis(100);

    private final LongSupplier nanoTime;
    private final Rest rest;
    private long begunNanos;
    private long bytes;
    private boolean isPaused;

    /// Sleeps for a given time. Tests replace it with a simulated sleep.
    @FunctionalInterface
    public interface Rest {
        void rest(Duration time);
    }

    /// @param nanoTime a monotonic clock, in nanoseconds
    public ReadThrottle(LongSupplier nanoTime, Rest rest) {
        this.nanoTime = nanoTime;
        this.rest = rest;
        this.begunNanos = nanoTime.getAsLong();
    }

    /// Stops measuring the working time until the next call of [#accept].
    void pause() {
        isPaused = true;
    }

    /// Records that some bytes were read, and sleeps if the reads are too fast. Call this after each read.
    ///
    /// @param read the number of bytes read since the previous call
    @Override
    public void accept(long read) {
        long nowNanos = nanoTime.getAsLong();
        if (isPaused) {
            begunNanos = nowNanos;
            isPaused = false;
        }
        bytes += read;
        long workNanos = nowNanos - begunNanos;
        Duration due = Duration.ofNanos(
                Math.max((SHARE - 1) * workNanos, Duration.ofSeconds(1).toNanos() * bytes / BYTES_PER_SECOND));
        if (due.compareTo(REST_MIN) >= 0) {
            rest.rest(due);
            begunNanos = nanoTime.getAsLong();
            bytes = 0;
        }
    }
}
