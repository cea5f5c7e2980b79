package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.Bytes;

/// A command that the cluster has agreed on.
///
/// @param logIndex rises with each commit, not always by one
/// @param term     of the leader that committed it
/// @param command  as it was proposed
public record Commit(long logIndex, long term, Bytes command) {}
