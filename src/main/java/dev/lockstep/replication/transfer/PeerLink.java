package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Calls other nodes.
@FunctionalInterface
public interface PeerLink {
    /// @return completes with the answer, however long it takes; fails if the peer is silent for `silenceMax`
    CompletableFuture<Bytes> call(NodeId peer, String method, Bytes request, Duration silenceMax);
}
