package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.stream.Stream;
import java.io.IOException;

/// Opens streams to other nodes.
@FunctionalInterface
public interface PeerStreamLink {
    /// @throws IOException if no stream to the peer can be opened
    Stream open(NodeId peer) throws IOException;
}
