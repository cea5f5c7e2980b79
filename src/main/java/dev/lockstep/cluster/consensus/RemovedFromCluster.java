package dev.lockstep.cluster.consensus;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.NodeId;

/// Thrown when the cluster has removed this node from its members, so that the node has to exit. The message is
/// meant for the administrator.
public final class RemovedFromCluster extends LostStore {
    public RemovedFromCluster(NodeId node) {
        super(
                ErrorCode.REMOVED,
                node + " was removed from the cluster. The node's folder is left unchanged. To become a member again,"
                        + " the node has to join with an empty state directory");
    }
}
