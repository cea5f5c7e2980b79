package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.stream.Stream;
import java.io.IOException;

/// Opens streams to other nodes.
@FunctionalInterface
public interface PeerStreamLink {
    Stream open(NodeId peer) throws IOException;
}
