package dev.lockstep.interfaces.cli.server;

import java.time.Duration;
import java.util.function.LongSupplier;

/// Decides when a node counts as started for systemd: when the node is ready, or when it has had no majority for
/// 10 s. Without the second rule, `systemctl start` and the boot of one server would wait indefinitely for the
/// other servers. Not thread-safe.
final class ServiceStart {
    private static final long NO_MAJORITY_NANOS = Duration.ofSeconds(10).toNanos();

    private final LongSupplier clock;
    private long majorityNanos;
    private boolean isOver;

    ServiceStart(LongSupplier clock) {
        this.clock = clock;
        this.majorityNanos = clock.getAsLong();
    }

    boolean isOver(boolean isReady, boolean hasMajority) {
        long nowNanos = clock.getAsLong();
        if (hasMajority) {
            majorityNanos = nowNanos;
        }
        isOver |= isReady || nowNanos - majorityNanos >= NO_MAJORITY_NANOS;
        return isOver;
    }
}
