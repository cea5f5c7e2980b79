package dev.lockstep.interfaces.node;

import dev.lockstep.base.periodic.Periodic;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Starts the background loops of a node, and closes them and its other parts, the last one first.
final class Lifecycle implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Lifecycle.class);

    private final Deque<Runnable> toClose = new ArrayDeque<>();
    private final Consumer<String> tell;
    private final Consumer<Throwable> failed;

    Lifecycle(Consumer<String> tell, Consumer<Throwable> failed) {
        this.tell = tell;
        this.failed = failed;
    }

    /// Prints a line on the terminal.
    void tell(String line) {
        tell.accept(line);
    }

    /// Ends the process.
    void fail(Throwable cause) {
        failed.accept(cause);
    }

    void every(String name, Duration pause, Periodic.Task task) {
        add(Periodic.every(name, pause, task, failed)).start();
    }

    void paced(String name, Periodic.Round round) {
        add(Periodic.paced(name, round, failed)).start();
    }

    /// A failure to close the part is logged.
    <T extends AutoCloseable> T add(T part) {
        toClose.push(() -> {
            try {
                part.close();
            } catch (Exception failure) {
                log.atWarn().addKeyValue("cause", failure.toString()).log("closing a component failed");
            }
        });
        return part;
    }

    void atClose(Runnable task) {
        toClose.push(task);
    }

    /// Closes on a separate thread. An interrupt closes the files that its thread has open, and the stopping
    /// thread may be interrupted twice; the clean end would then not be recorded, and the next start would assume
    /// losses.
    @Override
    public void close() {
        Thread closing = Thread.ofPlatform().name("stop").start(this::closeAll);
        boolean wasInterrupted = false;
        while (closing.isAlive()) {
            try {
                closing.join();
            } catch (InterruptedException interrupted) {
                wasInterrupted = true;
            }
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void closeAll() {
        while (!toClose.isEmpty()) {
            toClose.pop().run();
        }
    }
}
