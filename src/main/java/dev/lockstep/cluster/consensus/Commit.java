package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Bytes;

/// A command that the cluster has agreed on.
///
/// @param logIndex the position in the log, which increases with each commit but not always by one
/// @param term the term of the leader that committed the command
/// @param command the command exactly as it was proposed
public record Commit(long logIndex, long term, Bytes command) {}
