/// Builds the status reports of a node. The inputs are the state of the replica, of the history and of the file
/// transfers, and the answers of peers. The outputs are the records that the API returns, and the decision
/// whether the node is ready.
///
/// May use `folder`, `folder.metadata`, `ignore`, `members`, `node.checks`, `replica`, `replica.core`,
/// `replica.database`, `retention`, `state`, `transfer` and `verify`.
@NullMarked
package dev.lockstep.interfaces.node.status;

import org.jspecify.annotations.NullMarked;
