package dev.lockstep.cluster.catalog.records;

/// The newest client session of a node.
///
/// @param incarnation the number of the session, or 0 if the node has proposed nothing
/// @param isRevocable whether the node opened this session explicitly, and can open a new session if this one is
///     revoked. It is false after a revocation, and for the sessions of release 1.0.0 and older versions
public record Session(long incarnation, boolean isRevocable) {}
