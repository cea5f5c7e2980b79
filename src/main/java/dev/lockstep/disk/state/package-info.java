/// Manages a node's private state directory: its locks, its small checksummed files and the record of the last
/// run. Takes a [dev.lockstep.disk.state.NodeHome] and returns the locked directory. The package also reads facts
/// about the operating system, such as mounts, ports and sockets, and notifies the service manager.
///
/// May use `linux`.
@NullMarked
package dev.lockstep.disk.state;

import org.jspecify.annotations.NullMarked;
