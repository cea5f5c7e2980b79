/// The records in which a node reports its status through the API.
///
/// May use `folder`, `folder.metadata`, `ignore`, `members`, `node.checks`, `replica`, `replica.core`,
/// `retention`, `state`, `transfer` and `verify`.
@NullMarked
package dev.lockstep.interfaces.node.status;

import org.jspecify.annotations.NullMarked;
