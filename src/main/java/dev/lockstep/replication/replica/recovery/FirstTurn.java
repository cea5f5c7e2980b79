package dev.lockstep.replication.replica.recovery;

import dev.lockstep.replication.replica.core.TurnTaker;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/// Delays all work on the folder until the catalog has the commits from the previous run, and then starts that
/// work. Only the control loop uses this class.
public final class FirstTurn {
    /// How long to wait for the catalog to catch up after a clean shutdown. The wait helps because a busy machine
    /// replays the Raft log faster while no scan is running.
    private static final long LOG_FIRST_NANOS_MAX = 10_000_000_000L;

    private final LongConsumer begin;
    private final List<Runnable> waiting = new ArrayList<>();
    private long atNanos = TurnTaker.NEVER;
    private boolean hasBegun;
    private boolean isCaughtUp;

    /// @param begin starts the work on the folder. It is called once, with the current time
    public FirstTurn(LongConsumer begin) {
        this.begin = begin;
    }

    /// Sets a timeout after which work on the folder starts, even if the catalog has not caught up. This is safe
    /// only if the previous run shut down cleanly.
    public void limitWait(PreviousRun before, long nowNanos) {
        atNanos = nowNanos + (before.syncedIndex() == 0 ? 0 : LOG_FIRST_NANOS_MAX);
    }

    public void endWait(long nowNanos) {
        atNanos = nowNanos;
        isCaughtUp = true;
    }

    /// Returns whether the catalog has all commits that were made before the node started.
    public boolean isCaughtUp() {
        return isCaughtUp;
    }

    /// Runs a task once work on the folder has started and the first scan is queued. If that has already
    /// happened, the task runs immediately.
    public void afterBegin(Runnable task) {
        if (hasBegun) {
            task.run();
        } else {
            waiting.add(task);
        }
    }

    /// Starts the work on the folder if the wait has ended.
    ///
    /// @return the remaining wait in nanoseconds; 0 once the work has started
    public long waitNanos(long nowNanos) {
        if (!hasBegun && nowNanos < atNanos) {
            return atNanos == TurnTaker.NEVER ? TurnTaker.NEVER : atNanos - nowNanos;
        }
        if (!hasBegun) {
            hasBegun = true;
            begin.accept(nowNanos);
            waiting.forEach(Runnable::run);
            waiting.clear();
        }
        return 0;
    }

    public boolean hasBegun() {
        return hasBegun;
    }
}
