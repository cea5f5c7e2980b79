package dev.lockstep.base.periodic;

import dev.lockstep.base.failpoint.FailPoint;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/// A background loop on a dedicated thread. The loop runs a task (one "round"), pauses, and repeats. The task
/// must catch the exceptions that it expects. Any other exception stops the loop and is reported to the `failed`
/// callback as a [Defect], so that the failure cannot go unnoticed. Thread-safe.
public final class Periodic implements AutoCloseable {
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);

    private final Duration firstPause;
    private final Round round;
    private final Consumer<Throwable> failed;
    private final Thread thread;
    private volatile boolean isClosed;

    /// A task that the loop runs repeatedly, with a fixed pause between the runs.
    @FunctionalInterface
    public interface Task {
        void run() throws InterruptedException;
    }

    /// A task that the loop runs repeatedly. Each run returns the delay before the next run.
    @FunctionalInterface
    public interface Round {
        /// @return the pause before the next round, or empty to stop the loop
        Optional<Duration> run() throws InterruptedException;
    }

    private Periodic(String name, Duration firstPause, Round round, Consumer<Throwable> failed) {
        this.firstPause = firstPause;
        this.round = round;
        this.failed = failed;
        // A platform thread is used because several loops read files through native calls. Such calls would pin
        // the carrier thread of a virtual thread.
        this.thread = Thread.ofPlatform().daemon().name(name).unstarted(this::run);
    }

    /// Creates a loop that pauses before every round, including the first. The caller has to start the loop.
    public static Periodic every(String name, Duration pause, Task task, Consumer<Throwable> failed) {
        Round round = () -> {
            task.run();
            return Optional.of(pause);
        };
        return new Periodic(name, pause, round, failed);
    }

    /// Creates a loop whose first round runs without a pause. The caller has to start the loop.
    public static Periodic paced(String name, Round round, Consumer<Throwable> failed) {
        return new Periodic(name, Duration.ZERO, round, failed);
    }

    public void start() {
        thread.start();
    }

    private void run() {
        try {
            Optional<Duration> pause = Optional.of(firstPause);
            while (pause.isPresent() && !isClosed) {
                Thread.sleep(pause.get());
                FailPoint.PERIODIC_ROUND.pass();
                pause = round.run();
            }
        } catch (InterruptedException | RuntimeException | Error thrown) {
            // An exception after close() is expected. Closing interrupts the running task, and may close
            // resources that the task uses.
            if (!isClosed) {
                failed.accept(new Defect(thread, thrown));
            }
        }
    }

    /// Interrupts the current round, and waits up to five seconds for it to finish.
    @Override
    public void close() {
        isClosed = true;
        if (!thread.isAlive() || thread.equals(Thread.currentThread())) {
            return;
        }
        thread.interrupt();
        try {
            thread.join(CLOSE_WAIT);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
