/// Writes, sends and receives snapshots of the catalog, and decides when the log is compacted. In: the replicated
/// state and the sizes of applied entries. Out: snapshot files, and the index up to which the log may be
/// compacted.
///
/// May use `consensus`, `consensus.ratis.internals`, `link` and `state`.
@NullMarked
package dev.lockstep.cluster.consensus.ratis.snapshot;

import org.jspecify.annotations.NullMarked;
