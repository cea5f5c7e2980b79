package dev.lockstep.interfaces.node.status;

import java.time.Duration;
import java.util.function.LongSupplier;

/// Decides whether a load balancer should send requests to this server. Thread-safe.
public final class Readiness {
    /// How long a server remains ready without a leader. This time is longer than an election. Otherwise the load
    /// balancer would remove all servers whenever the leader stops.
    private static final long ELECTION_NANOS = Duration.ofSeconds(5).toNanos();
    /// In a cluster of two voters, a starting server waits this long for the other voter before it reports itself
    /// as ready. The other voter may have newer files.
    private static final long START_NANOS = Duration.ofSeconds(10).toNanos();

    private final LongSupplier clock;
    private final long startedNanos;
    private volatile long agreedNanos;

    public Readiness(LongSupplier clock) {
        this.clock = clock;
        this.startedNanos = clock.getAsLong();
        this.agreedNanos = startedNanos - ELECTION_NANOS;
    }

    /// @param hasCaughtUp whether the folder has caught up; see `FolderCatchUp`
    /// @param isOneOfTwo whether this server is one of exactly two voters; such a server cannot miss a commit,
    ///     because every commit needs both voters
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
