package dev.lockstep.history.lock;

import java.time.Duration;
import java.util.function.LongSupplier;

/// The time for which the holder of a lock may run its command. Thread-safe.
///
/// The holder renews the lease through its node. The new lease counts from the moment at which the holder *sent* the
/// request, so a slow response cannot extend it. A lease that has ended is never renewed.
public final class Lease {
    public static final Duration RENEW_EVERY = Duration.ofSeconds(2);
    public static final Duration LENGTH = Duration.ofSeconds(10);
    /// After the lease has ended, the command has this long between SIGTERM and SIGKILL.
    public static final Duration GRACE = Duration.ofSeconds(5);

    private final LongSupplier clock;
    private long endNanos;

    /// @param clock a clock in nanoseconds that is never set, and that includes the time in which the machine is
    ///     suspended
    /// @param askedNanos when the request was sent that acquired the lock
    public Lease(LongSupplier clock, long askedNanos) {
        this.clock = clock;
        this.endNanos = askedNanos + LENGTH.toNanos();
    }

    /// @param askedNanos when the successful request was sent
    public synchronized void renew(long askedNanos) {
        if (!isOver()) {
            endNanos = Math.max(endNanos, askedNanos + LENGTH.toNanos());
        }
    }

    /// Ends the lease now, because the lock has another holder.
    public synchronized void revoke() {
        endNanos = Math.min(endNanos, clock.getAsLong());
    }

    public synchronized long endNanos() {
        return endNanos;
    }

    public boolean isOver() {
        return clock.getAsLong() >= endNanos();
    }
}
