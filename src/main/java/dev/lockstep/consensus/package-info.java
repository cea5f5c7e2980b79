/// The interface to the ordered log that all nodes agree on. In: commands to propose. Out:
/// [dev.lockstep.consensus.Commit]s in the same order on every node. May use `catalog`, `line` and `wire`; does not
/// depend on a Raft library.
@NullMarked
package dev.lockstep.consensus;

import org.jspecify.annotations.NullMarked;
