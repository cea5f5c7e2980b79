package dev.lockstep.cluster.catalog.records;

/// A node's newest client session.
///
/// @param incarnation its number; 0 if the node has proposed nothing
/// @param isRevocable whether its node has opened it, and would open another one. False once it is revoked, and for the
///     sessions of release 1.0.0 and older ones
public record Session(long incarnation, boolean isRevocable) {}
