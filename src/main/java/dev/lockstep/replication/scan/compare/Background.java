package dev.lockstep.replication.scan.compare;

import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs slow work in worker threads, and passes the result to the control loop. Thread-safe.
///
/// If the work throws an exception, the exception is rethrown in the control loop, which makes the node exit.
/// Otherwise the paths that are waiting for the result would stay pending indefinitely.
public record Background(Executor workers, Executor loop) {
    /// Runs `work` in a worker thread, and then passes its result to `then` in the control loop.
    ///
    /// @param work must handle its own I/O errors
    public <T> void run(Supplier<T> work, Consumer<T> then) {
        workers.execute(() -> {
            T outcome;
            try {
                outcome = work.get();
            } catch (RuntimeException | Error defect) {
                loop.execute(() -> {
                    throw defect;
                });
                return;
            }
            loop.execute(() -> then.accept(outcome));
        });
    }
}
