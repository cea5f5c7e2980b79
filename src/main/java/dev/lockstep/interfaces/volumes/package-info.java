/// Directories of the folder as volumes for containers. In: the orders of an engine. Out: requests to the HTTP API of
/// a node, through [NodeApi]. Runs in a process of its own beside the node, which loads nothing of it.
///
/// May use `order`.
@NullMarked
package dev.lockstep.interfaces.volumes;

import org.jspecify.annotations.NullMarked;
