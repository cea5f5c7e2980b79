package dev.lockstep.node;

import java.util.ArrayDeque;
import java.util.Deque;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The parts of a node that have to be closed, the last one first.
final class CloseStack implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(CloseStack.class);

    private final Deque<Runnable> toClose = new ArrayDeque<>();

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
