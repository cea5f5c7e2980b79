/// The ordered log, implemented with Apache Ratis, and the workarounds that Ratis needs. In: commands to propose,
/// and membership changes. Out: commits, in the same order on every node. This is the only package that runs
/// Raft.
///
/// May use `consensus`, `consensus.ratis.internals`, `consensus.ratis.snapshot`, `consensus.ratis.storage`,
/// `consensus.transport`, `link`, `state` and `wire`.
@NullMarked
package dev.lockstep.cluster.consensus.ratis;

import org.jspecify.annotations.NullMarked;
