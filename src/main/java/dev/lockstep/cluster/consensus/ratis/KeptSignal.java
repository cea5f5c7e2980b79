package dev.lockstep.cluster.consensus.ratis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/// Wakes a Ratis thread, and keeps a signal that arrives while the thread is not waiting. The class of Ratis
/// 3.3.0 loses such a signal: a sender then sleeps until the next heartbeat, and the thread that applies entries
/// has to poll ten times a second.
final class KeptSignal extends AwaitForSignal {
    private final Semaphore signals = new Semaphore(0);
    private final long millisMin;

    /// @param millisMin the shortest time to wait for a signal, even if Ratis asks for less
    KeptSignal(String name, long millisMin) {
        super(name);
        this.millisMin = millisMin;
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        boolean isSignaled = signals.tryAcquire(Math.max(unit.toMillis(time), millisMin), TimeUnit.MILLISECONDS);
        signals.drainPermits();
        return isSignaled;
    }

    @Override
    public void signal() {
        if (signals.availablePermits() == 0) {
            signals.release();
        }
    }
}
