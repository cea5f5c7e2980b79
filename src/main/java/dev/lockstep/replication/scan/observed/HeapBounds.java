package dev.lockstep.replication.scan.observed;

import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;

/// The memory limits for collections that can grow to one element per file in the folder.
///
/// @param workspace stores the elements that exceed the limit on disk
/// @param filesMax the maximum number of elements that one collection keeps on the heap
/// @param changesMax the number of pending local changes at which the scan pauses until some are proposed
public record HeapBounds(Workspace workspace, int filesMax, int changesMax) {
    public SpillingSet<Inode> inodes() {
        return workspace.set(Codec.INODE, filesMax);
    }
}
