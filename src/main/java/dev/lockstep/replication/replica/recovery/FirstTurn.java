package dev.lockstep.replication.replica.recovery;

import dev.lockstep.replication.replica.core.TurnTaker;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/// Holds back all work on the folder until the catalog has the commits of the last run, and then begins it. Owned by
/// the control loop.
public final class FirstTurn {
    /// On a busy machine the log is read faster without the first scan.
    private static final long LOG_FIRST_NANOS_MAX = 10_000_000_000L;

    private final LongConsumer begin;
    private final List<Runnable> waiting = new ArrayList<>();
    private long atNanos = TurnTaker.NEVER;
    private boolean hasBegun;
    private boolean isCaughtUp;

    /// @param begin is called once, with the time
    public FirstTurn(LongConsumer begin) {
        this.begin = begin;
    }

    /// Limits the wait. Only safe if the last run ended in order.
    public void limitWait(PreviousRun before, long nowNanos) {
        atNanos = nowNanos + (before.syncedIndex() == 0 ? 0 : LOG_FIRST_NANOS_MAX);
    }

    public void endWait(long nowNanos) {
        atNanos = nowNanos;
        isCaughtUp = true;
    }

    /// Whether the catalog has the commits from before this start.
    public boolean isCaughtUp() {
        return isCaughtUp;
    }

    /// Runs a task now, or as soon as the work has begun and the first scan is queued.
    public void afterBegin(Runnable task) {
        if (hasBegun) {
            task.run();
        } else {
            waiting.add(task);
        }
    }

    /// Begins if it is time.
    ///
    /// @return nanoseconds to wait; 0 once the work has begun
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
}
