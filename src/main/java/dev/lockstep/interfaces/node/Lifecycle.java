package dev.lockstep.interfaces.node;

import dev.lockstep.base.periodic.Periodic;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Starts the background loops of a node. At shutdown, closes the loops and all other components in reverse
/// order.
final class Lifecycle implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(Lifecycle.class);

    private final Deque<Runnable> toClose = new ArrayDeque<>();
    private final Consumer<String> tell;
    private final Consumer<Throwable> failed;

    Lifecycle(Consumer<String> tell, Consumer<Throwable> failed) {
        this.tell = tell;
        this.failed = failed;
    }

    void tell(String line) {
        tell.accept(line);
    }

    /// Reports a fatal error, which makes the process exit.
    void fail(Throwable cause) {
        failed.accept(cause);
    }

    void every(String name, Duration pause, Periodic.Task task) {
        add(Periodic.every(name, pause, task, failed)).start();
    }

    void paced(String name, Periodic.Round round) {
        add(Periodic.paced(name, round, failed)).start();
    }

    /// Registers a component to be closed at shutdown. If closing fails, the failure is only logged.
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

    /// Closes all components on a separate thread that is never interrupted. The calling thread may be
    /// interrupted again during the shutdown, and an interrupt closes any file channel that the thread is using.
    /// The clean shutdown might then not be recorded, and the next start would assume that writes were lost.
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
