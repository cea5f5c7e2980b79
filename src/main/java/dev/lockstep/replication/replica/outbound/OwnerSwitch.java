package dev.lockstep.replication.replica.outbound;

import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.observed.Observation;

/// Gives numbers to the new files that were scanned before this node knew that the cluster replicates owners by
/// number. A node that starts or joins scans while it still reads the log. Owned by the control loop.
public final class OwnerSwitch implements TurnTaker {
    private final Owners owners;
    private final FolderIndex index;
    private final Observation observation;
    private boolean isDone;

    public OwnerSwitch(Owners owners, FolderIndex index, Observation observation) {
        this.owners = owners;
        this.index = index;
        this.observation = observation;
    }

    @Override
    public void step(long nowNanos) {
        if (isDone || !owners.isByNumber()) {
            return;
        }
        isDone = true;
        for (Inode inode : observation.differing()) {
            Item item = observation.item(inode);
            if (item != null && index.record(inode) == null && index.at(item.diskName()) == null) {
                observation.see(item.with(owners.attributesOf(item.stamp(), null, null)));
            }
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        return NEVER;
    }
}
