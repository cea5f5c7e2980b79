/// The interface to the ordered log that all nodes agree on. In: commands to propose. Out:
/// [dev.lockstep.consensus.Commit]s in the same order on every node. Depends on no Raft library.
///
/// May use `wire`.
@NullMarked
package dev.lockstep.consensus;

import org.jspecify.annotations.NullMarked;
