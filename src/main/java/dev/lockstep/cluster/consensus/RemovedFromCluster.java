package dev.lockstep.cluster.consensus;

import dev.lockstep.base.model.LostStore;
import dev.lockstep.base.model.NodeId;

/// The cluster has removed this node from its members, so the node has to stop. The message is for the
/// administrator.
public final class RemovedFromCluster extends LostStore {
    public RemovedFromCluster(NodeId node) {
        super(node + " was removed from the cluster; its folder stays as it is. To come back it has to join"
                + " anew, with an empty state directory");
    }
}
