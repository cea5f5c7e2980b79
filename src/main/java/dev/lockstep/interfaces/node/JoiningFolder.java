package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Precedence;
import dev.lockstep.cluster.members.Promotion;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.ReplicaStatus;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// The folder of a node that is joining the cluster. The folder is complete when two conditions are met: the
/// cluster's files have been written to the folder, and the node has processed the files that the folder
/// contained before the join.
public final class JoiningFolder implements Promotion.Newcomer {
    private final Precedence precedence;
    private final Supplier<OptionalLong> caughtUpIndex;
    private final FolderReplica replica;
    private final End end;

    @FunctionalInterface
    public interface End {
        /// Records durably that the node has finished joining.
        /// @return the rule that applies after the join if this node's files differ from the cluster's files
        Precedence record() throws IOException;
    }

    /// @param precedence decides whether this node's files or the cluster's files win where they differ
    /// @param caughtUpIndex supplies the commit index at the time the node started; empty until the node has caught
    ///     up
    /// @param end records durably that the node has finished joining
    public JoiningFolder(Precedence precedence, Supplier<OptionalLong> caughtUpIndex, FolderReplica replica, End end) {
        this.precedence = precedence;
        this.caughtUpIndex = caughtUpIndex;
        this.replica = replica;
        this.end = end;
    }

    /// Returns whether the folder is complete, so that the node may become a voter. The node does not wait for
    /// entries that cannot be written to the folder, or for commits that were made after the node caught up.
    @Override
    public boolean hasPlacedAll() {
        OptionalLong logIndex = caughtUpIndex.get();
        ReplicaStatus status = replica.status().join();
        boolean areOwnFilesDone = precedence == Precedence.LOG
                || status.pending() <= status.unreadable().size();
        return logIndex.isPresent()
                && status.isFirstScanDone()
                && areOwnFilesDone
                && replica.hasPlaced(logIndex.getAsLong()).join();
    }

    @Override
    public void joined() throws IOException {
        replica.prefer(end.record());
    }
}
