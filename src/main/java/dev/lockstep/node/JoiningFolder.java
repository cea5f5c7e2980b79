package dev.lockstep.node;

import dev.lockstep.cluster.CatchUp;
import dev.lockstep.cluster.JoinTerms;
import dev.lockstep.cluster.Promotion;
import dev.lockstep.model.Precedence;
import dev.lockstep.replica.FolderReplica;
import dev.lockstep.replica.ReplicaStatus;
import dev.lockstep.state.NodeHome;
import java.io.IOException;

/// The folder of a node that joins: complete once it has the cluster's files, and its own ones are dealt with.
record JoiningFolder(NodeHome home, JoinTerms terms, CatchUp catchUp, FolderReplica replica)
        implements Promotion.Newcomer {
    /// Entries that cannot be written, and commits after the catch-up, do not delay the right to vote.
    @Override
    public boolean hasPlacedAll() {
        boolean isCaughtUp = catchUp.isDone();
        ReplicaStatus status = replica.status().join();
        boolean areOwnFilesDone = terms.precedence() == Precedence.LOG
                || status.pending() <= status.unreadable().size();
        return isCaughtUp
                && status.isFirstScanDone()
                && areOwnFilesDone
                && replica.hasPlaced(catchUp.logIndex()).join();
    }

    @Override
    public void joined() throws IOException {
        replica.prefer(terms.joined(home));
    }
}
