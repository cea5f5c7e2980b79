package dev.lockstep.disk.state;

import dev.lockstep.base.model.NodeId;
import java.nio.file.Path;

/// The name of a node and the paths of its two directories.
///
/// @param folder the replicated directory
/// @param state the node's private state directory
public record NodeHome(NodeId node, Path folder, Path state) {
    public NodeHome {
        folder = folder.toAbsolutePath().normalize();
        state = state.toAbsolutePath().normalize();
    }
}
