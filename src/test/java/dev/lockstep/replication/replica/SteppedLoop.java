package dev.lockstep.replication.replica;

import dev.lockstep.replication.replica.core.ControlLoop;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/// The control loops, the workers and the clock of a [SoloFolder]. Nothing runs and no time passes except in
/// [#runUntilIdle] and [#rest], on the test's thread. Other threads may hand over tasks.
final class SteppedLoop {
    private static final int TASKS_AT_ONCE = 256;
    private static final long REST_NANOS_MAX = Duration.ofSeconds(1).toNanos();
    /// A turn takes this long if it asks for the next one at once.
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

    /// The loop of the next replica. Its defects are thrown to the test.
    ControlLoop make(LongSupplier work) {
        loop = new Loop(work);
        return loop;
    }

    /// Runs its jobs between the turns.
    Executor workers() {
        return jobs::add;
    }

    long nowNanos() {
        return nowNanos;
    }

    /// Whether the caller runs on the control loop, and not as a worker.
    boolean isInTurn() {
        return isInTurn;
    }

    /// Runs tasks, turns and jobs until all that is left waits for a later time.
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
        throw new AssertionError("the loop does not come to rest");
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

    /// Moves the clock to the moment at which the idle loop wants its next turn, and runs all that is due then.
    ///
    /// @param nanosMax the clock moves no further
    void rest(long nanosMax) {
        nowNanos += Math.min(restNanos, nanosMax);
        runUntilIdle();
    }
}
