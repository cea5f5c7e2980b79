package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/// Sends requests to other nodes.
@FunctionalInterface
public interface PeerLink {
    /// Sends one request to a peer.
    ///
    /// @return a future that completes with the answer, however long that takes. It fails if nothing arrives from
    ///     the peer for `silenceMax`.
    CompletableFuture<Bytes> call(NodeId peer, String method, Bytes request, Duration silenceMax);
}
