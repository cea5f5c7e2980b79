package dev.lockstep.cluster.members;

import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.Consensus;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Finds out when this node has every entry that the cluster had committed when it started. Until then the node
/// is not in sync. It is ready only when the files of these entries are in its folder, too.
public final class CatchUp {
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RETRY = Duration.ofMillis(20);
    private static final Duration LOOK = Duration.ofMillis(5);

    private final Consensus consensus;
    private final LongSupplier handledIndex;
    private final Runnable whenDone;
    private volatile boolean isDone;
    /// -1 until the leader has answered.
    private volatile long logIndex = -1;

    /// @param handledIndex log index up to which the folder has processed commits
    /// @param whenDone     called once, by [#round()]
    public CatchUp(Consensus consensus, LongSupplier handledIndex, Runnable whenDone) {
        this.consensus = consensus;
        this.handledIndex = handledIndex;
        this.whenDone = whenDone;
    }

    /// Whether the node has caught up since it started; it may lag behind again.
    public boolean isDone() {
        return isDone;
    }

    /// The commit index at the start; empty until [#isDone()].
    public OptionalLong logIndex() {
        return isDone ? OptionalLong.of(logIndex) : OptionalLong.empty();
    }

    /// Asks the leader for the commit index until it answers, then checks whether the folder has reached it.
    ///
    /// @return the pause before the next round; empty once the node has caught up
    public Optional<Duration> round() throws InterruptedException {
        if (logIndex < 0) {
            Optional<Long> answer = Futures.tryAwait(consensus.readIndex(), ANSWER_TIMEOUT);
            if (answer.isEmpty()) {
                return Optional.of(RETRY);
            }
            logIndex = answer.get();
        }
        if (!has(logIndex)) {
            return Optional.of(LOOK);
        }
        whenDone.run();
        isDone = true;
        return Optional.empty();
    }

    /// The log must have an entry as well: index 0 changes nothing in a catalog, and a member with an empty log
    /// cannot elect a leader.
    private boolean has(long logIndex) {
        return consensus.status().appliedIndex() >= logIndex && handledIndex.getAsLong() >= logIndex;
    }
}
