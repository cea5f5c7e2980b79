/// Provides directories of the folder as volumes for containers. The inputs are the operations that a container
/// engine requests. The outputs are requests to the HTTP API of a node, through [NodeApi]. This code runs in a
/// separate process next to the node, never in the node's own process.
///
/// May use `order`.
@NullMarked
package dev.lockstep.interfaces.volumes;

import org.jspecify.annotations.NullMarked;
