package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/// Detects when a silent peer can be reached again, and closes the log's connection to it, so that the log opens
/// a new one. After a network failure the old connection may be dead for minutes, because TCP and gRPC double the
/// pause before each new attempt. Sends nothing while the log receives messages from all peers.
///
/// Thread-safe.
final class SilentPeers {
    /// Unanswered questions in a row after which a connection counts as lost. After a shorter failure TCP
    /// recovers by itself, in as much time as the failure took.
    private static final int LOST = 2;
    /// Answered questions in a row after which the connection counts as lost, because the log still receives
    /// nothing from the peer. High, because a large message on a slow line may take that long.
    private static final int DEAF = 30;

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final PeerCalls calls;
    private final String question;
    private final Supplier<Set<RaftPeer>> silent;
    private final Consumer<RaftPeerId> reconnect;
    private final Map<RaftPeerId, Replies> asked = new HashMap<>();

    /// The answers of one peer since it fell silent.
    private static final class Replies {
        private boolean isAwaited;
        private int missing;
        private int given;
    }

    /// @param question  a call that every member answers
    /// @param silent    the peers from which the log has received nothing for a while
    /// @param reconnect closes the log's connection to a peer; must not block
    SilentPeers(PeerCalls calls, String question, Supplier<Set<RaftPeer>> silent, Consumer<RaftPeerId> reconnect) {
        this.calls = calls;
        this.question = question;
        this.silent = silent;
        this.reconnect = reconnect;
    }

    /// Closes the log's connection to a peer, on a thread of its own.
    static Consumer<RaftPeerId> reconnecting(RaftServer server) {
        return peer -> Thread.ofVirtual().name("reconnect").start(() -> {
            // Otherwise Ratis waits 3 s for the calls on a dead connection to end.
            Thread.currentThread().interrupt();
            server.getServerRpc().handleException(peer, new IOException("connected again"), true);
        });
    }

    /// Asks each silent peer that has no unanswered question. Must be called every second.
    synchronized void ask() {
        Set<RaftPeer> now = silent.get();
        asked.keySet().retainAll(now.stream().map(RaftPeer::getId).toList());
        for (RaftPeer peer : now) {
            Replies answers = asked.computeIfAbsent(peer.getId(), _ -> new Replies());
            if (!answers.isAwaited) {
                answers.isAwaited = true;
                var _ = calls.call(Target.of(RaftMembers.member(peer)), question, Bytes.EMPTY, TIMEOUT)
                        .whenComplete((_, failure) -> answered(peer.getId(), answers, failure == null));
            }
        }
    }

    private synchronized void answered(RaftPeerId peer, Replies answers, boolean isAnswered) {
        answers.isAwaited = false;
        if (!isAnswered) {
            answers.missing++;
            answers.given = 0;
        } else if (answers.missing >= LOST || ++answers.given >= DEAF) {
            asked.remove(peer);
            reconnect.accept(peer);
        } else {
            answers.missing = 0;
        }
    }
}
