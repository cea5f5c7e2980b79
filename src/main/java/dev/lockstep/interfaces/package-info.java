/// The top layer: the commands, the HTTP API and the volume drivers. Its package `node` wires all lower layers
/// into a running node.
@NullMarked
package dev.lockstep.interfaces;

import org.jspecify.annotations.NullMarked;
