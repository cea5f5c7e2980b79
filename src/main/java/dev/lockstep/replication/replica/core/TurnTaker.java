package dev.lockstep.replication.replica.core;

/// Owns a part of a folder's state, and works on it once in each turn of the control loop.
public interface TurnTaker {
    /// No turn is needed until a task arrives.
    long NEVER = Long.MAX_VALUE;

    /// @param nowNanos the beginning of the turn
    void step(long nowNanos);

    /// Asked after all have taken their turn, because later ones leave work for earlier ones.
    ///
    /// @param nowNanos the beginning of the turn
    /// @return nanoseconds until it needs the next turn
    default long restNanos(long nowNanos) {
        return NEVER;
    }
}
