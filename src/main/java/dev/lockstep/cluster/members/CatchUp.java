package dev.lockstep.cluster.members;

import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.Consensus;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Detects when this node has caught up after a start, which means that it has applied every log entry that was
/// committed before the start. Until then, the node is not in sync. To be ready, the node must also have written
/// the files of these entries to its folder.
public final class CatchUp {
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY = Duration.ofMillis(20);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

    private final Consensus consensus;
    private final LongSupplier handledIndex;
    private final Runnable whenDone;
    private volatile boolean isDone;
    /// The commit index that this node has to reach, or -1 until the leader has reported it.
    private volatile long logIndex = -1;

    /// @param handledIndex supplies the last log index that the replication of the folder has processed
    /// @param whenDone called once by [#round()], when the node has caught up
    public CatchUp(Consensus consensus, LongSupplier handledIndex, Runnable whenDone) {
        this.consensus = consensus;
        this.handledIndex = handledIndex;
        this.whenDone = whenDone;
    }

    /// Returns whether the node has caught up since it started. The result remains true if the node lags again
    /// later.
    public boolean isDone() {
        return isDone;
    }

    /// Returns the commit index that the leader reported after this node started, or empty until [#isDone()] is
    /// true.
    public OptionalLong logIndex() {
        return isDone ? OptionalLong.of(logIndex) : OptionalLong.empty();
    }

    /// Runs one round of the catch-up check. The first rounds ask the leader for the commit index. Once the
    /// leader has answered, each round checks whether this node has reached that index.
    ///
    /// @return the pause before the next round, or empty once the node has caught up
    public Optional<Duration> round() throws InterruptedException {
        if (logIndex < 0) {
            Optional<Long> answer = Futures.tryAwait(consensus.readIndex(), ANSWER_TIMEOUT);
            if (answer.isEmpty()) {
                return Optional.of(RETRY);
            }
            logIndex = answer.get();
        }
        if (!has(logIndex)) {
            return Optional.of(POLL_INTERVAL);
        }
        whenDone.run();
        isDone = true;
        return Optional.empty();
    }

    /// Returns whether both the catalog and the folder have processed the log up to `logIndex`. Checking only the
    /// folder would overlook the log entry at index 0. That entry does not affect the folder, but a member needs
    /// it to elect a leader.
    private boolean has(long logIndex) {
        return consensus.status().appliedIndex() >= logIndex && handledIndex.getAsLong() >= logIndex;
    }
}
