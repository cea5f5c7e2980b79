/// Builds the status reports of a node. In: the state of the replica, the history and the transfers, and answers
/// from peers. Out: the records that the API returns, and the decision whether the node is ready.
///
/// May use `folder`, `folder.metadata`, `ignore`, `members`, `node.checks`, `replica`, `replica.core`,
/// `retention`, `state`, `transfer` and `verify`.
@NullMarked
package dev.lockstep.interfaces.node.status;

import org.jspecify.annotations.NullMarked;
