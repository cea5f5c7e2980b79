/// Sends proposals to the cluster, and repeats them until their outcomes are known. In: the changes to propose,
/// and the commits that this node has applied. Out: commands for the Raft log.
@NullMarked
package dev.lockstep.replication.propose;

import org.jspecify.annotations.NullMarked;
