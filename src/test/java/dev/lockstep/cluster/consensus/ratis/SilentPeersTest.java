package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;

/// Tests when the Raft connection to a peer is replaced. The test itself answers the probes.
final class SilentPeersTest {
    private static final RaftPeer PEER = RaftMembers.peer(
            new Member(new NodeId("node2"), new StoreId("0000000000000002"), Address.parse("127.0.0.1:8002")));

    private final Set<RaftPeer> silent = new HashSet<>(Set.of(PEER));
    private final List<CompletableFuture<Bytes>> questions = new ArrayList<>();
    private final List<RaftPeerId> reconnected = new ArrayList<>();
    private final SilentPeers peers = new SilentPeers(new Questions(), "term", () -> silent, reconnected::add);

    private final class Questions implements PeerCalls {
        @Override
        public CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout) {
            questions.add(new CompletableFuture<>());
            return questions.getLast();
        }

        @Override
        public void close() {}
    }

    private void answered() {
        peers.ask();
        questions.getLast().complete(Bytes.EMPTY);
    }

    private void unanswered() {
        peers.ask();
        questions.getLast().completeExceptionally(new IOException("no answer"));
    }

    @Test
    void returningPeerIsReconnectedExactlyOnce() {
        unanswered();
        unanswered();
        assertThat(reconnected).isEmpty();
        answered();
        assertThat(reconnected).containsExactly(PEER.getId());
        answered();
        answered();
        assertThat(reconnected).hasSize(1);
    }

    @Test
    void singleUnansweredProbeDoesNotReplaceTheConnection() {
        for (int i = 0; i < 100; i++) {
            unanswered();
            answered();
        }
        assertThat(reconnected).isEmpty();
    }

    @Test
    void unresponsiveRaftConnectionIsReplacedEvenIfThePeerAnswersProbes() {
        for (int i = 0; i < 29; i++) {
            answered();
        }
        assertThat(reconnected).isEmpty();
        answered();
        assertThat(reconnected).containsExactly(PEER.getId());
    }

    @Test
    void unresponsivePeerGetsOneProbeAtATimeUntilItResponds() {
        peers.ask();
        peers.ask();
        assertThat(questions).hasSize(1);
        silent.clear();
        questions.getFirst().complete(Bytes.EMPTY);
        peers.ask();
        assertThat(questions).hasSize(1);
    }
}
