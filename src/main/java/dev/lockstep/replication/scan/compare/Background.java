package dev.lockstep.replication.scan.compare;

import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Runs slow work in worker threads and passes the result to the control loop. Thread-safe.
///
/// An exception in the work is thrown again in the loop, which ends the node. Otherwise paths that wait for the
/// result would stay pending for ever.
public record Background(Executor workers, Executor loop) {

    /// @param work handles I/O errors itself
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
