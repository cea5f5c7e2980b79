package dev.lockstep.replication.replica.core;

/// A part of the control loop. It owns some of the folder's state, and works on that state once in each turn.
public interface TurnTaker {
    /// The result of [#restNanos] for a part that needs no turn until a task arrives.
    long NEVER = Long.MAX_VALUE;

    /// Does this part's work for one turn.
    ///
    /// @param nowNanos the time at which the turn began
    void step(long nowNanos);

    /// Returns the nanoseconds until this part needs another turn. The loop asks only after all parts have run,
    /// because a later part may create work for an earlier part.
    ///
    /// @param nowNanos the time at which the turn began
    default long restNanos(long nowNanos) {
        return NEVER;
    }
}
