package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.interfaces.mirror.Mirror;
import java.time.Duration;
import java.util.function.LongSupplier;

/// Decides when the command of `--run` is due. An isolated change runs it at once, and a burst of changes runs it at
/// its beginning and at its end. A release that is still being copied does not count. Not thread-safe.
final class RunDebouncer {
    private static final long QUIET_NANOS = Duration.ofSeconds(2).toNanos();
    /// The longest delay while changes keep arriving, and the quiet time for a release that is not published.
    private static final long DELAY_NANOS_MAX = Duration.ofSeconds(30).toNanos();
    private static final long RETRY_NANOS = Duration.ofSeconds(20).toNanos();

    private final LongSupplier clock;
    private Mirror.ChangeCounts seen = new Mirror.ChangeCounts(0, 0);
    private long servedAtRun;
    private long ranNanos;
    private long dueNanos;
    private boolean hasFailed;

    RunDebouncer(LongSupplier clock) {
        this.clock = clock;
        this.dueNanos = clock.getAsLong();
        this.ranNanos = dueNanos - DELAY_NANOS_MAX;
    }

    /// Takes note of new changes, and returns the time until the command should run.
    Duration delay(Mirror.ChangeCounts changes) {
        long nowNanos = clock.getAsLong();
        if (!hasFailed && changes.served() > seen.served()) {
            boolean isBurst = seen.served() > servedAtRun || nowNanos - ranNanos < QUIET_NANOS;
            dueNanos = nowNanos + (isBurst ? Math.min(QUIET_NANOS, ranNanos + DELAY_NANOS_MAX - nowNanos) : 0);
        } else if (!hasFailed && changes.all() > seen.all() && changes.served() == servedAtRun) {
            dueNanos = nowNanos + DELAY_NANOS_MAX;
        }
        seen = changes;
        return Duration.ofNanos(Math.max(0, dueNanos - nowNanos));
    }

    void ran(boolean hasSucceeded) {
        servedAtRun = seen.served();
        hasFailed = !hasSucceeded;
        ranNanos = clock.getAsLong();
        dueNanos = ranNanos + (hasFailed ? RETRY_NANOS : 0);
    }
}
