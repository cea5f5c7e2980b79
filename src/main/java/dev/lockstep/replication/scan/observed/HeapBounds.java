package dev.lockstep.replication.scan.observed;

import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;

/// Limits the collections of the control loop that can have one element for each file.
///
/// @param workspace  holds the elements beyond the limit
/// @param filesMax   the number of elements that one collection keeps on the heap
/// @param changesMax the number of local changes at which the scan pauses until some are proposed

public record HeapBounds(Workspace workspace, int filesMax, int changesMax) {
    public SpillingSet<Inode> inodes() {
        return workspace.set(Codec.INODE, filesMax);
    }
}
