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

/// Detects when an unresponsive peer is reachable again, and closes the Raft connection to that peer, so that
/// Ratis opens a new connection. After a network failure the old connection may stay dead for minutes, because
/// TCP and gRPC use exponential backoff. This class sends no probes while Ratis receives messages from all peers.
///
/// Thread-safe.
final class SilentPeers {
    /// The number of consecutive unanswered probes after which a connection counts as lost. After a shorter
    /// outage, TCP recovers by itself within about the duration of the outage.
    private static final int LOST = 2;
    /// If a peer answers this many consecutive probes while Ratis still receives nothing from that peer, the Raft
    /// connection is considered dead. The number is high, because a large Raft message can take a long time on a
    /// slow link.
    private static final int DEAF = 30;

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private final PeerCalls calls;
    private final String question;
    private final Supplier<Set<RaftPeer>> silent;
    private final Consumer<RaftPeerId> reconnect;
    private final Map<RaftPeerId, Replies> asked = new HashMap<>();

    /// The results of probing one peer, counted since that peer stopped responding.
    private static final class Replies {
        private boolean isAwaited;
        private int missing;
        private int given;
    }

    /// @param question the name of the call to use as a probe, which every member must answer
    /// @param silent supplies the peers from which Ratis has received nothing for a while
    /// @param reconnect closes the Raft connection to a peer; must not block
    SilentPeers(PeerCalls calls, String question, Supplier<Set<RaftPeer>> silent, Consumer<RaftPeerId> reconnect) {
        this.calls = calls;
        this.question = question;
        this.silent = silent;
        this.reconnect = reconnect;
    }

    /// Returns an action that closes the Raft connection to a peer on a separate thread.
    static Consumer<RaftPeerId> reconnecting(RaftServer server) {
        return peer -> Thread.ofVirtual().name("reconnect").start(() -> {
            // Without the interrupt, Ratis would wait 3 s for the calls on the dead connection to finish.
            Thread.currentThread().interrupt();
            server.getServerRpc().handleException(peer, new IOException("connected again"), true);
        });
    }

    /// Probes each unresponsive peer that has no probe in flight. Must be called once per second.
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
