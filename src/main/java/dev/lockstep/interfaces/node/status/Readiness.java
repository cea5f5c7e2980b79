package dev.lockstep.interfaces.node.status;

import java.time.Duration;
import java.util.function.LongSupplier;

/// Whether a load balancer should send visitors to this server. Thread-safe.
public final class Readiness {
    /// Longer than an election. Without it all servers would be taken out whenever the leader ends.
    private static final long ELECTION_NANOS = Duration.ofSeconds(5).toNanos();
    /// So long a server that starts waits for the other one, which may have newer files.
    private static final long START_NANOS = Duration.ofSeconds(10).toNanos();

    private final LongSupplier clock;
    private final long startedNanos;
    private volatile long agreedNanos;

    public Readiness(LongSupplier clock) {
        this.clock = clock;
        this.startedNanos = clock.getAsLong();
        this.agreedNanos = startedNanos - ELECTION_NANOS;
    }

    /// @param hasCaughtUp see `FolderCatchUp`
    /// @param isOneOfTwo  voters: then nothing can be agreed without this server, so it misses no commit
    public boolean isReady(boolean hasCaughtUp, boolean hasLeader, boolean isOneOfTwo) {
        long nowNanos = clock.getAsLong();
        if (!hasCaughtUp) {
            return isOneOfTwo && !hasLeader && nowNanos - startedNanos >= START_NANOS;
        }
        if (hasLeader) {
            agreedNanos = nowNanos;
        }
        return isOneOfTwo || nowNanos - agreedNanos < ELECTION_NANOS;
    }
}
