package dev.lockstep.cluster.consensus;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.NodeId;

/// Thrown when this node has to exit because the cluster has removed it. The message is for the administrator.
public final class RemovedFromCluster extends LostStore {
    public RemovedFromCluster(NodeId node) {
        super(
                ErrorCode.REMOVED,
                node + " was removed from the cluster. The node's folder is left unchanged. To become a member again,"
                        + " the node has to join with an empty state directory");
    }
}
