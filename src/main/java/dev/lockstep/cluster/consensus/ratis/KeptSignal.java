package dev.lockstep.cluster.consensus.ratis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/// Wakes up a Ratis thread, and remembers a signal that arrives while the thread is not waiting. The
/// corresponding class in Ratis 3.3.0 loses such a signal. A sender would then sleep until the next heartbeat,
/// and the thread that applies entries would have to poll ten times per second.
final class KeptSignal extends AwaitForSignal {
    private final Semaphore signals = new Semaphore(0);
    private final long millisMin;

    /// @param millisMin the minimum time to wait for a signal, even if Ratis asks for less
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
