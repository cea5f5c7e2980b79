package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Precedence;
import dev.lockstep.cluster.members.Promotion;
import dev.lockstep.replication.replica.FolderReplica;
import dev.lockstep.replication.replica.ReplicaStatus;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.function.Supplier;

/// The folder of a node that joins: complete once it has the cluster's files, and its own ones are dealt with.
///
/// @param precedence   between this node's files and the cluster's
/// @param caughtUpIndex the commit index when the node started; empty until it has caught up
/// @param end          records durably that the joining has ended
public record JoiningFolder(Precedence precedence, Supplier<OptionalLong> caughtUpIndex, FolderReplica replica, End end)
        implements Promotion.Newcomer {

    @FunctionalInterface
    public interface End {
        /// @return the precedence from now on
        Precedence record() throws IOException;
    }

    /// Entries that cannot be placed, and commits after the catch-up, do not delay the right to vote.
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
