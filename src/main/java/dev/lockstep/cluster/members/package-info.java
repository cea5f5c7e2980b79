/// Manages the membership of the cluster: the identity, key and folder marker of this node, the admission,
/// promotion and removal of members, and their addresses. In: a node's state directory and folder, calls from
/// other nodes, and the administrator's commands. Out: the identity with which the node starts the log,
/// membership changes, and calls to the other members.
///
/// May use `catalog`, `catalog.records`, `consensus`, `consensus.ratis`, `consensus.transport`, `folder`,
/// `folder.metadata`, `ignore`, `linux`, `owners`, `state` and `wire`.
@NullMarked
package dev.lockstep.cluster.members;

import org.jspecify.annotations.NullMarked;
