package dev.lockstep.replication.scan.observed;

import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.disk.index.Workspace;

/// The memory limits for collections that can grow to one element per file in the folder.
///
/// @param workspace stores the elements that exceed a limit on disk
/// @param filesMax the maximum number of inodes or entries that one collection keeps on the heap
/// @param changesBytesMax the heap for local changes. It is [HeapBudget#LOCAL_CHANGES], unless a test lowers it
public record HeapBounds(Workspace workspace, int filesMax, int changesBytesMax) {
    public SpillingSet<Inode> inodes() {
        return workspace.set(Codec.INODE, filesMax);
    }

    /// Returns the limit of a queue that spills to disk. It is lowered in the same proportion as `changesBytesMax`.
    public int bytesMax(HeapBudget share) {
        return (int) ((long) share.bytes() * changesBytesMax / HeapBudget.LOCAL_CHANGES.bytes());
    }

    /// Returns how many changes of bulk work a stage handles in one turn of the control loop.
    public int sliceMax() {
        return Math.ceilDiv(filesMax, 32);
    }
}
