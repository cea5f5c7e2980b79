/// Membership of the cluster: founding, identity, joining, members and their addresses. In: a node's home and the
/// administrator's commands. Out: the identity that starts the log, and calls to the other members.
///
/// May use `catalog`, `catalog.records`, `consensus`, `consensus.ratis`, `consensus.transport`, `folder`,
/// `folder.metadata`, `ignore`, `linux`, `state` and `wire`.
@NullMarked
package dev.lockstep.cluster.members;

import org.jspecify.annotations.NullMarked;
