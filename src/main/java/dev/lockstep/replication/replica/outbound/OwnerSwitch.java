package dev.lockstep.replication.replica.outbound;

import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.observed.Observation;

/// Switches new files to numeric owners if they were scanned before this node learned that the cluster replicates
/// owners by number. That can happen because a starting or joining node scans its folder while it is still
/// reading the log. Only the control loop uses this class.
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
                observation.see(item.with(owners.attributesOf(item.stamp())));
            }
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        return NEVER;
    }
}
