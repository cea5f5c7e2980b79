package dev.lockstep.history.query;

import dev.lockstep.base.periodic.Polling;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Bounds the staleness of this node's catalog for many concurrent requests, which share their linearizable
/// reads. Thread-safe; the methods block.
public final class Freshness {
    private final Polling.Attempt<Boolean, RuntimeException> catchUp;
    private final LongSupplier nanos;

    /// Lets one thread at a time ask the leader.
    private final Semaphore asking = new Semaphore(1, true);

    private volatile @Nullable Check last;

    private record Check(long begunNanos, boolean isConfirmed) {}

    /// @param catchUp performs a linearizable read, and returns false if there is no quorum
    public Freshness(Polling.Attempt<Boolean, RuntimeException> catchUp, LongSupplier nanos) {
        this.catchUp = catchUp;
        this.nanos = nanos;
    }

    /// Waits until the catalog has every commit that was made more than `ageMax` before this call.
    ///
    /// @return false if there is no quorum
    public boolean await(Duration ageMax) throws InterruptedException {
        long calledNanos = nanos.getAsLong();
        Check check = last;
        if (check != null && check.isConfirmed() && calledNanos - check.begunNanos() < ageMax.toNanos()) {
            return true;
        }
        asking.acquire();
        try {
            check = last;
            if (check == null || check.begunNanos() - calledNanos <= 0) {
                check = new Check(nanos.getAsLong(), catchUp.run());
                last = check;
            }
            return check.isConfirmed();
        } finally {
            asking.release();
        }
    }
}
