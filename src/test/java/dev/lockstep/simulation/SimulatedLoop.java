package dev.lockstep.simulation;

import dev.lockstep.replication.replica.ReplicaInvariants;
import dev.lockstep.replication.replica.core.ControlLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Callable;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// A control loop that runs each of its iterations (turns) as a task of the [VirtualTime].
final class SimulatedLoop implements ControlLoop {
    private static final int TASKS_AT_ONCE = 256;
    private static final long REST_NANOS_MAX = Duration.ofSeconds(1).toNanos();
    private static final long REST_NANOS_MIN = 10_000;

    private final SimulatedProcess process;
    private final VirtualTime time;
    private final Supplier<Duration> lag;
    private final LongSupplier work;
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private long plannedNanos = Long.MAX_VALUE;
    private long plan;
    private boolean isStarted;
    private boolean isClosed;
    private boolean isBetweenTurns;

    /// @param lag supplies the delay before the loop starts a newly submitted task
    SimulatedLoop(SimulatedProcess process, VirtualTime time, Supplier<Duration> lag, LongSupplier work) {
        this.process = process;
        this.time = time;
        this.lag = lag;
        this.work = work;
    }

    @Override
    public void start() {
        isStarted = true;
        planAt(time.nowNanos());
    }

    /// Runs an external request between two iterations of the loop. Any task that the request submits runs
    /// immediately, because a deferred task would change the timing of the rest of the simulation.
    <T> T between(Callable<T> request) throws Exception {
        boolean wasBetween = isBetweenTurns;
        isBetweenTurns = true;
        try {
            return request.call();
        } finally {
            isBetweenTurns = wasBetween;
        }
    }

    @Override
    public void execute(Runnable task) {
        if (isBetweenTurns) {
            task.run();
            return;
        }
        tasks.add(task);
        if (isStarted && !isClosed) {
            planAt(time.nowNanos() + lag.get().toNanos());
        }
    }

    private void planAt(long atNanos) {
        if (atNanos < plannedNanos) {
            plannedNanos = atNanos;
            long mine = ++plan;
            time.at(atNanos, () -> {
                if (mine == plan) {
                    process.run(this::turn);
                }
            });
        }
    }

    private void turn() {
        plannedNanos = Long.MAX_VALUE;
        if (isClosed) {
            return;
        }
        for (int i = 0; i < TASKS_AT_ONCE && !tasks.isEmpty(); i++) {
            tasks.removeFirst().run();
        }
        long restNanos = 0;
        if (tasks.isEmpty()) {
            restNanos = Math.min(REST_NANOS_MAX, work.getAsLong());
            ReplicaInvariants.check(process.replica());
        }
        planAt(time.nowNanos() + Math.max(REST_NANOS_MIN, restNanos));
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
