package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;

/// Proves that this node was still the only leader after a read began: a majority of the voters must confirm that
/// they have not entered a later term. Section 8 of the Raft paper requires this check for every read. Ratis
/// skips the check if nothing was committed since the last answered heartbeat, so a paused or partitioned leader
/// could return stale data.
///
/// Thread-safe.
final class LeadershipProof {
    private final PeerCalls calls;
    private final RaftServer.Division division;
    private final String method;
    private final Duration timeout;

    /// @param method the name of the call that asks for the term
    LeadershipProof(PeerCalls calls, RaftServer.Division division, String method, Duration timeout) {
        this.calls = calls;
        this.division = division;
        this.method = method;
        this.timeout = timeout;
    }

    /// Answers a leader that is checking its leadership. The answer is this node's current Raft term, encoded in
    /// eight bytes.
    Bytes answer() {
        return Bytes.ofLong(division.getInfo().getCurrentTerm());
    }

    /// @return a future that completes once a majority has confirmed the leadership. The future fails with an
    ///     [IOException] if no majority confirms the leadership
    CompletableFuture<Void> prove() {
        Round round = new Round(division.getInfo().getCurrentTerm(), division.getRaftConf());
        round.begin();
        return round.proof;
    }

    /// One round of requests that asks all other voters for their terms.
    private final class Round {
        private final long term;
        private final Collection<RaftPeer> current;
        private final Collection<RaftPeer> previous;
        private final Set<RaftPeerId> agreed = new HashSet<>();
        private final CompletableFuture<Void> proof = new CompletableFuture<>();
        private int unanswered;

        private Round(long term, RaftConfiguration members) {
            this.term = term;
            this.current = members.getCurrentPeers();
            this.previous = members.getPreviousPeers();
        }

        private void begin() {
            agreed.add(division.getId());
            Set<RaftPeer> others = new HashSet<>(current);
            others.addAll(previous);
            others.removeIf(peer -> peer.getId().equals(division.getId()));
            unanswered = others.size();
            decide();
            for (RaftPeer peer : others) {
                var _ = calls.call(Target.of(RaftMembers.member(peer)), method, Bytes.EMPTY, timeout)
                        .whenComplete((answer, failure) -> answered(
                                peer.getId(), failure == null && answer.buffer().getLong() <= term));
            }
        }

        private synchronized void answered(RaftPeerId peer, boolean isSameTerm) {
            unanswered--;
            if (isSameTerm) {
                agreed.add(peer);
            }
            decide();
        }

        private synchronized void decide() {
            boolean isLeader =
                    division.getInfo().isLeader() && division.getInfo().getCurrentTerm() == term;
            if (isLeader && isMajority(current) && (previous.isEmpty() || isMajority(previous))) {
                proof.complete(null);
            } else if (unanswered == 0 || !isLeader) {
                proof.completeExceptionally(new IOException("no majority confirms that this node is the leader"));
            }
        }

        private boolean isMajority(Collection<RaftPeer> members) {
            long yes = members.stream()
                    .filter(peer -> agreed.contains(peer.getId()))
                    .count();
            return yes > members.size() / 2;
        }
    }
}
