package dev.lockstep.replication.replica.core;

/// A part of the control loop. Each part owns some of the folder's state, and is called once in each iteration
/// ("turn") of the loop.
public interface TurnTaker {
    /// The result of [#restNanos] for a part that has nothing to do until a task arrives.
    long NEVER = Long.MAX_VALUE;

    /// Does this part's work for one iteration of the control loop.
    ///
    /// @param nowNanos the time at which the iteration began
    void step(long nowNanos);

    /// Returns the nanoseconds until this part has to run again. The loop calls this only after all parts have
    /// run, because a later part may create work for an earlier part.
    ///
    /// @param nowNanos the time at which the current iteration began
    default long restNanos(long nowNanos) {
        return NEVER;
    }
}
