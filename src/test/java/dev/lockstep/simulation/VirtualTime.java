package dev.lockstep.simulation;

import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;

/// A virtual clock with a task queue. Time advances only between tasks. Tasks that are due at the same time run
/// in the order in which they were scheduled. Not thread-safe.
public final class VirtualTime {
    private final PriorityQueue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::atNanos).thenComparingLong(Task::number));
    private long nowNanos;
    private long given;

    private record Task(long atNanos, long number, Runnable work) {}

    public long nowNanos() {
        return nowNanos;
    }

    /// Schedules a task. A time in the past is treated as the current time.
    public void at(long atNanos, Runnable work) {
        tasks.add(new Task(Math.max(nowNanos, atNanos), given++, work));
    }

    public void after(Duration delay, Runnable work) {
        at(nowNanos + delay.toNanos(), work);
    }

    /// Runs all tasks that are due up to the given time, and then advances the clock to that time.
    ///
    /// @param stepsMax the number of tasks after which this method returns early
    /// @return the number of tasks that were run
    public int until(long untilNanos, int stepsMax) {
        int steps = 0;
        for (Task next = tasks.peek(); next != null && next.atNanos() <= untilNanos; next = tasks.peek()) {
            if (steps++ == stepsMax) {
                return steps;
            }
            step();
        }
        nowNanos = Math.max(nowNanos, untilNanos);
        return steps;
    }

    /// Advances the clock to the next task and runs that task.
    ///
    /// @return false if no task is scheduled
    public boolean step() {
        Task next = tasks.poll();
        if (next == null) {
            return false;
        }
        nowNanos = next.atNanos();
        next.work().run();
        return true;
    }
}
