package dev.lockstep.cluster.link;

import java.time.Duration;
import java.util.function.LongSupplier;

/// A token bucket without a burst allowance, which limits the rate of file contents in one direction.
/// Thread-safe.
public final class RateLimit {
    private final LongSupplier clock;
    private long bytesPerSecond;
    private long freeNanos;

    RateLimit(LongSupplier clock) {
        this.clock = clock;
    }

    /// @param rate the limit in bytes per second, or 0 for no limit
    public synchronized void set(long rate) {
        if (rate != bytesPerSecond) {
            bytesPerSecond = rate;
            freeNanos = clock.getAsLong();
        }
    }

    public synchronized boolean isSet() {
        return bytesPerSecond > 0;
    }

    /// Counts `bytes` against the limit.
    ///
    /// @return how long the caller has to wait before it transfers these bytes
    public synchronized Duration take(int bytes) {
        if (bytesPerSecond == 0) {
            return Duration.ZERO;
        }
        long nowNanos = clock.getAsLong();
        long waitNanos = Math.max(0, freeNanos - nowNanos);
        freeNanos = nowNanos + waitNanos + 1_000_000_000L * bytes / bytesPerSecond;
        return Duration.ofNanos(waitNanos);
    }
}
