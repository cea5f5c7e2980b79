package dev.lockstep.interfaces.cli.server;

import java.time.Duration;
import java.util.function.LongSupplier;

/// Decides when to tell systemd that a node has started. That happens when the node is ready, or after 10 s
/// without a quorum. Without the 10 s limit, `systemctl start` and the boot of one server would wait indefinitely
/// for the other servers. Not thread-safe.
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
