package dev.lockstep.cluster.catalog.records;

/// The newest client session of a node.
///
/// @param incarnation the number of the session, or 0 if the node has proposed nothing
/// @param isRevocable whether other members may revoke this session. This is true if the node opened the session
///     explicitly, and is therefore able to open a new session. It is false for a revoked session, and for
///     sessions of release 1.0.0 or older
public record Session(long incarnation, boolean isRevocable) {}
