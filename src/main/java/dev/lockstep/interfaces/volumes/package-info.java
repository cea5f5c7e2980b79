/// Provides directories of the folder as volumes for containers. In: operations that a container engine
/// requests. Out: requests to the HTTP API of a node, through [NodeApi]. This code runs in a separate process
/// next to the node, and the node loads none of it.
///
/// May use `order`.
@NullMarked
package dev.lockstep.interfaces.volumes;

import org.jspecify.annotations.NullMarked;
