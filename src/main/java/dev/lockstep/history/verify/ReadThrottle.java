package dev.lockstep.history.verify;

import java.time.Duration;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/// Slows reading down, so that other programs do not notice it: it takes a twentieth of the time, and reads at most
/// 8 MiB/s. One thread.
public final class ReadThrottle implements LongConsumer {
    private static final long SHARE = 20;
    private static final long BYTES_PER_SECOND = 8 << 20;
    /// Rests are at least this long, because many short ones cost more than they save.
    private static final Duration REST_MIN = Duration.ofMillis(100);

    private final LongSupplier nanoTime;
    private final Rest rest;
    private long begunNanos;
    private long bytes;
    private boolean isPaused;

    /// Waits.
    @FunctionalInterface
    public interface Rest {
        void rest(Duration time);
    }

    /// @param nanoTime monotonic
    public ReadThrottle(LongSupplier nanoTime, Rest rest) {
        this.nanoTime = nanoTime;
        this.rest = rest;
        this.begunNanos = nanoTime.getAsLong();
    }

    /// The time until the next call of [#accept] is no work.
    void pause() {
        isPaused = true;
    }

    /// Call this after each piece of work.
    ///
    /// @param read bytes since the last call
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
