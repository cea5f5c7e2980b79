package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.disk.content.space.WriteRefused;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.LongConsumer;

/// A request that asks a peer to fetch the content of a file and to store it durably.
final class StageCall {
    private static final Duration SILENCE_MAX = Duration.ofSeconds(5);

    private final PeerLink link;
    private final Content.File content;
    private final Optional<RelativePath> path;
    private final NodeId origin;

    /// @param origin a node that has the content
    StageCall(PeerLink link, Content.File content, Optional<RelativePath> path, NodeId origin) {
        this.link = link;
        this.content = content;
        this.path = path;
        this.origin = origin;
    }

    /// Repeats the request until the content is durable on the peer, or until the request fails.
    ///
    /// @param rates is called with the rate, in bytes per second, at which the peer receives data from a remote
    ///     origin
    void sendTo(NodeId peer, LongConsumer rates) throws IOException {
        Bytes request = Messages.encode(Transfer.stage(content, path)
                .setOrigin(origin.value())
                .setReadsRefusal(true)
                .build());
        Wire.StageAnswer answer;
        do {
            answer = Messages.decode(
                    Wire.StageAnswer.parser(), Transfer.await(link.call(peer, Transfer.STAGE, request, SILENCE_MAX)));
            if (!answer.getRefusal().isEmpty()) {
                throw new WriteRefused(ErrorCode.OTHER, answer.getRefusal());
            }
            if (answer.getBytesPerSecond() > 0) {
                rates.accept(answer.getBytesPerSecond());
            }
        } while (!answer.getIsDurable());
    }
}
