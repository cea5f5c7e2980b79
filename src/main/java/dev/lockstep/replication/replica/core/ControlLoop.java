package dev.lockstep.replication.replica.core;

import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Runs the tasks of one folder, never two at once. [#execute] does not block.
public interface ControlLoop extends Executor, AutoCloseable {
    void start();

    /// No task runs after the return.
    @Override
    void close();

    @FunctionalInterface
    interface Factory {
        /// @param work   runs between the tasks; returns nanoseconds until it must run again without one
        /// @param failed receives a defect, which ends the loop
        ControlLoop make(LongSupplier work, Consumer<Throwable> failed);
    }
}
