/// Makes a new node a member: the node founds a cluster, or joins one with an invitation or a shared secret. In:
/// the node's state directory and folder, and the addresses of other machines. Out: the node's stored identity.
///
/// May use `catalog.records`, `consensus`, `consensus.transport`, `content.read`, `folder`, `folder.metadata`,
/// `ignore`, `link`, `members`, `state` and `wire`.
@NullMarked
package dev.lockstep.cluster.members.setup;

import org.jspecify.annotations.NullMarked;
