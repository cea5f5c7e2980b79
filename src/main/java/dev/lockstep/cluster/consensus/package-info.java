/// The interface to the ordered log that all nodes agree on, and to the other calls between nodes. In: commands
/// to propose. Out: [dev.lockstep.cluster.consensus.Commit]s, in the same order on every node. This package does
/// not depend on any Raft library.
///
/// May use `wire`.
@NullMarked
package dev.lockstep.cluster.consensus;

import org.jspecify.annotations.NullMarked;
