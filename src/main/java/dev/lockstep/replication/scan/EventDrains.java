package dev.lockstep.replication.scan;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Flushes the kernel's inotify queue, and determines when the control loop has received all flushed events. Each
/// such flush is called a *drain*. Drains are numbered from 1, and only one drain is in progress at a time. Only
/// the control loop uses this class.
public final class EventDrains {
    private final Hints hints;
    private final Supplier<CompletableFuture<Void>> drain;
    private final Executor loop;
    private long requested;
    private long taken;
    /// The flush in progress is complete once the control loop has taken this many elements from `hints`, counted
    /// since the start. The value is [Long#MAX_VALUE] until the watcher has added the flushed events to `hints`.
    private long hintsToTake;

    /// @param drain flushes the kernel's inotify queue, and returns a future that completes when all earlier
    ///     changes have been added to `hints`
    public EventDrains(Hints hints, Supplier<CompletableFuture<Void>> drain, Executor loop) {
        this.hints = hints;
        this.drain = drain;
        this.loop = loop;
    }

    /// Returns the number that the next flush of the inotify queue will have. That flush is the first to cover
    /// all changes made so far.
    long next() {
        return requested + 1;
    }

    /// Starts a flush of the inotify queue, unless a flush is already in progress.
    void request() {
        if (taken < requested) {
            return;
        }
        requested++;
        CompletableFuture<Void> drained = drain.get();
        if (drained.isDone()) {
            hintsToTake = hints.added();
        } else {
            hintsToTake = Long.MAX_VALUE;
            var _ = drained.whenComplete((_, _) -> {
                long added = hints.added();
                loop.execute(() -> hintsToTake = added);
            });
        }
    }

    boolean isUnderWay() {
        return lastTaken() < requested;
    }

    /// Returns the number of the last flush whose events the control loop has received completely.
    long lastTaken() {
        taken = hints.taken() >= hintsToTake ? requested : taken;
        return taken;
    }
}
