package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.link.LeaderChoice;
import dev.lockstep.cluster.link.NetworkLink;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.Timestamp;

/// Lengthens the election timeouts on high-latency links. On such a link, one lost packet delays the following
/// heartbeats by a round trip plus the router's queueing delay. The total can exceed the usual election timeout.
/// A follower would then consider its leader dead, and a leader with a distant majority would step down.
///
/// Ratis 3.3 reads its timeouts only once, so this class postpones the moments from which they count. It is
/// thread-safe, and takes no Ratis lock.
final class AdaptiveElectionTimeout {
    private static final Duration QUEUE = Duration.ofSeconds(2);
    private static final int ROUND_TRIPS = 6;

    private final RaftServer.Division division;
    private final EntrySenders senders;

    AdaptiveElectionTimeout(RaftServer.Division division, EntrySenders senders) {
        this.division = division;
        this.senders = senders;
    }

    /// Called on a follower after it has handled a message from its leader.
    void heardFrom(RaftPeerId leader) {
        Duration extra = extra(leader);
        if (extra.isPositive()) {
            RatisInternals.postponeElection(division, Timestamp.currentTime().addTimeMs(extra.toMillis()));
        }
    }

    /// Called once per second, and whenever the leader changes.
    void keepLeading() {
        forMajority(peer -> senders.running(peer)
                        .map(sender -> extra(peer)
                                .negated()
                                .plusMillis(sender.getFollower()
                                        .getLastRpcResponseTime()
                                        .elapsedTimeMs())))
                .filter(Duration::isNegative)
                .ifPresent(early -> RatisInternals.postponeStepDown(
                        division, Timestamp.currentTime().addTimeMs(-early.toMillis())));
    }

    /// Returns how much longer than usual a candidate has to wait for the votes of a majority.
    Duration extraForVotes() {
        return forMajority(peer -> Optional.of(extra(peer).dividedBy(2))).orElse(Duration.ZERO);
    }

    /// Returns the shortest time that is enough for a majority of the voters, including this node.
    private Optional<Duration> forMajority(Function<RaftPeerId, Optional<Duration>> time) {
        Collection<RaftPeer> voters = division.getRaftConf().getCurrentPeers();
        List<Duration> others = voters.stream()
                .map(RaftPeer::getId)
                .filter(peer -> !peer.equals(division.getId()))
                .flatMap(peer -> time.apply(peer).stream())
                .toList();
        return LeaderChoice.reach(voters.size(), others);
    }

    private Duration extra(RaftPeerId peer) {
        NetworkLink link = senders.linkTo(peer);
        return link.isFar() ? QUEUE.plus(link.roundTrip().orElseThrow().multipliedBy(ROUND_TRIPS)) : Duration.ZERO;
    }
}
