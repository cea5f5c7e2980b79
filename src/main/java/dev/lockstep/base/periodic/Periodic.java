package dev.lockstep.base.periodic;

import dev.lockstep.base.failpoint.FailPoint;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/// A background loop that runs on its own thread and alternates between a round of work and a pause. Each round
/// must handle the failures that it expects. Any other exception stops the loop and is passed to `failed` as a
/// [Defect], so that a node never keeps running with a dead loop. Thread-safe.
public final class Periodic implements AutoCloseable {
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);

    private final Duration firstPause;
    private final Round round;
    private final Consumer<Throwable> failed;
    private final Thread thread;
    private volatile boolean isClosed;

    /// A round of work that is always followed by the same pause.
    @FunctionalInterface
    public interface Task {
        void run() throws InterruptedException;
    }

    /// A round of work that chooses the length of the pause that follows it.
    @FunctionalInterface
    public interface Round {
        /// @return the pause before the next round, or empty to stop the loop
        Optional<Duration> run() throws InterruptedException;
    }

    private Periodic(String name, Duration firstPause, Round round, Consumer<Throwable> failed) {
        this.firstPause = firstPause;
        this.round = round;
        this.failed = failed;
        // This is a platform thread because several loops read files through native calls, which would pin the
        // carrier of a virtual thread.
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
            // An exception after close() is expected: closing interrupts the round, and may close resources that
            // the round uses.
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
