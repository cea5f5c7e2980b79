package dev.lockstep.history.retention;

import dev.lockstep.replication.order.BulkWork;
import java.time.Duration;

/// Tells whether a folder that lacks many files is fetching them at a good pace. Asking the peers which of those files
/// they have would then only slow it down. Not thread-safe.
final class CatchUpPace {
    private static final long PERIOD_NANOS = Duration.ofSeconds(5).toNanos();

    /// The number of entries that a brisk catch-up writes in each period.
    private static final int WRITTEN_MIN = 100;

    private boolean hasBegun;
    private long sinceNanos;
    private long writtenBefore;

    /// @param lacking the number of entries that the folder lacks
    /// @param written the number of entries that this node has written since it started
    boolean isBrisk(long lacking, long written, long nowNanos) {
        if (!hasBegun || written - writtenBefore >= WRITTEN_MIN) {
            sinceNanos = nowNanos;
            writtenBefore = written;
        }
        hasBegun = lacking >= BulkWork.CHANGES_MIN;
        return hasBegun && nowNanos - sinceNanos < PERIOD_NANOS;
    }
}
