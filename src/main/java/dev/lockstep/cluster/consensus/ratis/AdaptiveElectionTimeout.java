package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.consensus.transport.RatisInternals;
import dev.lockstep.cluster.link.LeaderChoice;
import dev.lockstep.cluster.link.NetworkLink;
import dev.lockstep.cluster.link.NetworkLinks;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;

/// Lengthens the election timeouts on high-latency links. On such a link, one lost packet delays the following
/// heartbeats by a round trip plus the router's queueing delay. The total can exceed the usual election timeout.
/// A follower would then consider its leader dead, and a leader with a distant majority would step down.
///
/// Ratis 3.3.0 reads these settings only once, so this class sets the fields by reflection. Thread-safe.
final class AdaptiveElectionTimeout {
    private static final Duration QUEUE = Duration.ofSeconds(1);
    private static final int ROUND_TRIPS = 3;

    private final RaftServer.Division division;
    private final NetworkLinks links;
    private final DivisionProperties settings;
    private final long usualMillis;

    AdaptiveElectionTimeout(RaftServer.Division division, NetworkLinks links) {
        this.division = division;
        this.links = links;
        this.settings = division.properties();
        this.usualMillis = settings.minRpcTimeoutMs();
    }

    /// Adjusts the election timeouts. Called once per second, and whenever the leader changes. Takes no Ratis
    /// lock.
    synchronized void adjust() {
        RaftPeerId leader = division.getInfo().getLeaderId();
        boolean isLeader = division.getId().equals(leader);
        long millis = usualMillis + (leader == null || isLeader ? extraForMajority() : extra(leader)).toMillis();
        // A leader keeps the usual minimum timeout, because that value determines its heartbeat interval.
        long least = isLeader ? usualMillis : millis;
        // Ratis reads the two timeouts separately, and must never see a maximum below the minimum. The new
        // maximum is therefore at least the old minimum. The next call of this method can lower the maximum
        // further.
        set("rpcTimeoutMax", settings.maxRpcTimeoutMs(), Math.max(2 * millis, settings.minRpcTimeoutMs()));
        set("rpcTimeoutMin", settings.minRpcTimeoutMs(), least);
    }

    private Duration extraForMajority() {
        Collection<RaftPeer> voters = division.getRaftConf().getCurrentPeers();
        List<Duration> others = voters.stream()
                .map(RaftPeer::getId)
                .filter(peer -> !peer.equals(division.getId()))
                .map(this::extra)
                .toList();
        return LeaderChoice.reach(voters.size(), others).orElse(Duration.ZERO);
    }

    private Duration extra(RaftPeerId peer) {
        NetworkLink link = links.to(RaftMembers.node(peer));
        return link.isFar() ? QUEUE.plus(link.roundTrip().orElseThrow().multipliedBy(ROUND_TRIPS)) : Duration.ZERO;
    }

    private void set(String name, long before, long millis) {
        if (millis != before) {
            RatisInternals.set(settings, name, TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS));
        }
    }
}
