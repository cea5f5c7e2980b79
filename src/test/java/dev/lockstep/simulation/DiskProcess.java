package dev.lockstep.simulation;

import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// A process that runs production code on a [SimulatedDisk]: a node or a mirror.
interface DiskProcess {
    /// Called before each operation that reads the disk.
    void looks(String operation, RelativePath path);

    /// Called before each operation that modifies the disk.
    void changes(String operation, RelativePath path);

    /// Returns this process if it is a node. The oracles and the disk faults of the cluster apply only to nodes.
    Optional<SimulatedProcess> node();
}
