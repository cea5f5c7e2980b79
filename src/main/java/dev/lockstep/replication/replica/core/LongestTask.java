package dev.lockstep.replication.replica.core;

import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Measures the longest task or iteration of a control loop within the last five to ten minutes. This matters
/// because the node cannot propose changes or write files while a task is running. Thread-safe.

public final class LongestTask {
    private static final long PERIOD_NANOS = Duration.ofMinutes(5).toNanos();

    private final LongSupplier clock;
    private long periodBeganNanos;
    private long longestNanos;
    private long previousNanos;

    LongestTask(LongSupplier clock) {
        this.clock = clock;
        this.periodBeganNanos = clock.getAsLong();
    }

    /// Creates a control loop whose tasks and iterations are timed by this object.
    public ControlLoop measured(ControlLoop.Factory loops, LongSupplier work, Consumer<Throwable> failed) {
        ControlLoop loop = loops.make(
                () -> {
                    long beganNanos = clock.getAsLong();
                    long restNanos = work.getAsLong();
                    ended(beganNanos);
                    return restNanos;
                },
                failed);
        return new ControlLoop() {
            @Override
            public void execute(Runnable task) {
                loop.execute(() -> {
                    long beganNanos = clock.getAsLong();
                    task.run();
                    ended(beganNanos);
                });
            }

            @Override
            public void start() {
                loop.start();
            }

            @Override
            public void close() {
                loop.close();
            }
        };
    }

    private synchronized void ended(long beganNanos) {
        long nowNanos = clock.getAsLong();
        if (nowNanos - periodBeganNanos >= PERIOD_NANOS) {
            periodBeganNanos = nowNanos;
            previousNanos = longestNanos;
            longestNanos = 0;
        }
        longestNanos = Math.max(longestNanos, nowNanos - beganNanos);
    }

    public synchronized Duration get() {
        return Duration.ofNanos(Math.max(longestNanos, previousNanos));
    }
}
