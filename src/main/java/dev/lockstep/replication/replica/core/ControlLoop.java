package dev.lockstep.replication.replica.core;

import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Runs the tasks of one folder, one at a time. [#execute] does not block.
public interface ControlLoop extends Executor, AutoCloseable {
    void start();

    /// Stops the loop. No task runs after this method has returned.
    @Override
    void close();

    @FunctionalInterface
    interface Factory {
        /// Creates a control loop.
        ///
        /// @param work runs between the tasks, and returns the maximum number of nanoseconds until it has to
        ///     run again
        /// @param failed receives an unexpected exception, which stops the loop
        ControlLoop make(LongSupplier work, Consumer<Throwable> failed);
    }
}
