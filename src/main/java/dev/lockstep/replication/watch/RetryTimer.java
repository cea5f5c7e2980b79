package dev.lockstep.replication.watch;

import java.util.function.LongSupplier;

/// Decides when [InotifyWatcher] tries again to add missing watches. Not thread-safe.
final class RetryTimer {
    static final long PAUSE_NANOS = 60_000_000_000L;

    private final LongSupplier nanos;
    private long dueNanos;

    RetryTimer(LongSupplier nanos) {
        this.nanos = nanos;
        restart();
    }

    void restart() {
        dueNanos = nanos.getAsLong() + PAUSE_NANOS;
    }

    boolean isDue() {
        return nanos.getAsLong() - dueNanos >= 0;
    }
}
