package dev.lockstep.cluster.consensus.ratis;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/// Wakes up a Ratis thread, and remembers a signal that arrives while the thread is not waiting. The
/// corresponding class in Ratis 3.3 loses such a signal. A sender would then sleep until the next heartbeat.
final class KeptSignal extends AwaitForSignal {
    private final Semaphore signals = new Semaphore(0);

    KeptSignal(String name) {
        super(name);
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
        boolean isSignaled = signals.tryAcquire(time, unit);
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
