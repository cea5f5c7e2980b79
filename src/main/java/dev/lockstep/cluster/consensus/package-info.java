/// The interface to the ordered log that all nodes agree on. In: commands to propose. Out:
/// [dev.lockstep.cluster.consensus.Commit]s in the same order on every node. Depends on no Raft library.
///
/// May use `wire`.
@NullMarked
package dev.lockstep.cluster.consensus;

import org.jspecify.annotations.NullMarked;
