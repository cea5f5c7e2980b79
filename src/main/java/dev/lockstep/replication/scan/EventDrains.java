package dev.lockstep.replication.scan;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/// Finds out when the control loop has taken all hints about changes before a moment. Drains are numbered from 1, and
/// one is under way at a time. Owned by the control loop.
public final class EventDrains {
    private final Hints hints;
    private final Supplier<CompletableFuture<Void>> drain;
    private final Executor loop;
    private long requested;
    private long taken;
    /// The drain is over once so many hints are taken; [Long#MAX_VALUE] until the watch has answered.
    private long hintsToTake;

    /// @param drain completes once `hints` has the events of all changes before the call
    public EventDrains(Hints hints, Supplier<CompletableFuture<Void>> drain, Executor loop) {
        this.hints = hints;
        this.drain = drain;
        this.loop = loop;
    }

    /// The number of the first drain that covers the present moment.
    long next() {
        return requested + 1;
    }

    /// Does nothing while a drain is under way.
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

    /// The number of the last drain whose hints are all taken.
    long lastTaken() {
        taken = hints.taken() >= hintsToTake ? requested : taken;
        return taken;
    }
}
