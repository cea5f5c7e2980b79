package dev.lockstep.replication.replica;

import dev.lockstep.replication.replica.core.ControlLoop;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// Simulates the control loop, the workers and the clock of a [SoloFolder]. Code runs and time passes only inside
/// [#runUntilIdle] and [#rest], on the test's thread. Other threads may submit tasks.
final class SteppedLoop {
    private static final int TASKS_AT_ONCE = 256;
    private static final long REST_NANOS_MAX = Duration.ofSeconds(1).toNanos();
    /// The simulated time that passes in a loop iteration that asks to run again immediately.
    private static final long TURN_NANOS = 10_000;

    private static final int TURNS_MAX = 200_000;

    private final Queue<Runnable> jobs = new ConcurrentLinkedQueue<>();
    private Loop loop = new Loop(() -> REST_NANOS_MAX);
    private long nowNanos = 1;
    private long restNanos;
    private boolean isInTurn;

    private static final class Loop implements ControlLoop {
        private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
        private final LongSupplier work;
        private boolean isRunning;

        private Loop(LongSupplier work) {
            this.work = work;
        }

        @Override
        public void start() {
            isRunning = true;
        }

        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public void close() {
            isRunning = false;
        }
    }

    /// Creates the control loop for the next replica. Exceptions in the loop propagate to the test.
    ControlLoop make(LongSupplier work) {
        loop = new Loop(work);
        return loop;
    }

    /// Returns an executor that runs its jobs between the iterations of the control loop.
    Executor workers() {
        return jobs::add;
    }

    long nowNanos() {
        return nowNanos;
    }

    /// Returns whether the caller is running on the control loop rather than as a worker.
    boolean isInTurn() {
        return isInTurn;
    }

    /// Runs the control loop and the worker jobs until all remaining work is scheduled for a later time.
    void runUntilIdle() {
        for (int turns = 0; turns < TURNS_MAX; turns++) {
            restNanos = loop.isRunning ? turn() : REST_NANOS_MAX;
            boolean hadJobs = runJobs();
            if (restNanos <= 0) {
                nowNanos += TURN_NANOS;
            } else if (!hadJobs && (loop.tasks.isEmpty() || !loop.isRunning)) {
                return;
            }
        }
        throw new AssertionError("the control loop never becomes idle");
    }

    private long turn() {
        isInTurn = true;
        try {
            for (int i = 0; i < TASKS_AT_ONCE && !loop.tasks.isEmpty(); i++) {
                loop.tasks.remove().run();
            }
            return Math.min(REST_NANOS_MAX, loop.work.getAsLong());
        } finally {
            isInTurn = false;
        }
    }

    private boolean runJobs() {
        boolean isAny = !jobs.isEmpty();
        while (!jobs.isEmpty()) {
            jobs.remove().run();
        }
        return isAny;
    }

    /// Advances the clock to the time at which the control loop wants to run next, and runs everything that is
    /// due then.
    ///
    /// @param nanosMax the maximum amount by which the clock advances
    void rest(long nanosMax) {
        nowNanos += Math.min(restNanos, nanosMax);
        runUntilIdle();
    }

    void spend(Duration time) {
        nowNanos += time.toNanos();
    }
}
