package dev.lockstep.base.periodic;

import dev.lockstep.base.failpoint.FailPoint;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/// A background loop on a thread of its own: a round of work, a pause, the next round. Rounds handle the failures
/// that they expect. Anything else that one throws ends the loop and is handed to `failed` as a [Defect], so that
/// no node runs on without one of its loops. Thread-safe.
public final class Periodic implements AutoCloseable {
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);

    private final Duration firstPause;
    private final Round round;
    private final Consumer<Throwable> failed;
    private final Thread thread;
    private volatile boolean isClosed;

    /// Work that is always followed by the same pause.
    @FunctionalInterface
    public interface Task {
        void run() throws InterruptedException;
    }

    /// Work that chooses the pause after it.
    @FunctionalInterface
    public interface Round {
        /// @return the pause before the next round; empty if the work is done
        Optional<Duration> run() throws InterruptedException;
    }

    private Periodic(String name, Duration firstPause, Round round, Consumer<Throwable> failed) {
        this.firstPause = firstPause;
        this.round = round;
        this.failed = failed;
        // Not a virtual thread: several loops read files by native calls, which would keep its carrier.
        this.thread = Thread.ofPlatform().daemon().name(name).unstarted(this::run);
    }

    /// A loop with a pause before each round, the first one included. Not started yet.
    public static Periodic every(String name, Duration pause, Task task, Consumer<Throwable> failed) {
        Round round = () -> {
            task.run();
            return Optional.of(pause);
        };
        return new Periodic(name, pause, round, failed);
    }

    /// A loop that begins with a round. Not started yet.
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
            // Closing interrupts the round, and may close the parts that it uses.
            if (!isClosed) {
                failed.accept(new Defect(thread, thrown));
            }
        }
    }

    /// Interrupts the current round and waits for its end, five seconds at most.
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
