/// Writes, sends and receives snapshots of the catalog, and decides when the log is compacted.
///
/// May use `consensus`, `link` and `state`.
@NullMarked
package dev.lockstep.cluster.consensus.ratis.snapshot;

import org.jspecify.annotations.NullMarked;
