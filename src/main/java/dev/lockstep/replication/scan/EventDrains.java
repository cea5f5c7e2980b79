package dev.lockstep.replication.scan;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Determines when the control loop has received the hints for all changes before a point in time. Each such
/// check is called a drain. Drains are numbered from 1, and only one is in progress at a time. Only the control
/// loop uses this class.
public final class EventDrains {
    private final Hints hints;
    private final Supplier<CompletableFuture<Void>> drain;
    private final Executor loop;
    private long requested;
    private long taken;
    /// The current drain has finished once this many hints have been taken from the queue. The value is
    /// [Long#MAX_VALUE] until the watch has flushed its events.
    private long hintsToTake;

    /// @param drain flushes the watch; its future completes when `hints` contains the hints for all earlier
    ///     changes
    public EventDrains(Hints hints, Supplier<CompletableFuture<Void>> drain, Executor loop) {
        this.hints = hints;
        this.drain = drain;
        this.loop = loop;
    }

    /// Returns the number of the next drain, which is the first drain that covers all changes made so far.
    long next() {
        return requested + 1;
    }

    /// Starts a drain, unless a drain is already in progress.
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

    /// Returns the number of the last drain whose hints have all been taken from the queue.
    long lastTaken() {
        taken = hints.taken() >= hintsToTake ? requested : taken;
        return taken;
    }
}
