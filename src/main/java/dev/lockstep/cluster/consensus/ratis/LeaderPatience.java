package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.link.LeaderChoice;
import dev.lockstep.cluster.link.PeerLine;
import dev.lockstep.cluster.link.PeerLines;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;

/// Lengthens the election timeouts over far lines. There one lost packet holds back the heartbeats behind it for a
/// round trip and the router's queue, which is longer than the usual timeout. A follower then would forget its leader,
/// and a leader with a far majority would step down.
///
/// Ratis 3.3.0 reads these settings once, so reflection finds the fields. Thread-safe.
final class LeaderPatience {
    private static final Duration QUEUE = Duration.ofSeconds(1);
    private static final int ROUND_TRIPS = 3;

    private final RaftServer.Division division;
    private final PeerLines lines;
    private final DivisionProperties settings;
    private final long usualMillis;

    LeaderPatience(RaftServer.Division division, PeerLines lines) {
        this.division = division;
        this.lines = lines;
        this.settings = division.properties();
        this.usualMillis = settings.minRpcTimeoutMs();
    }

    /// Called each second, and for each new leader. Takes no lock of Ratis.
    synchronized void adjust() {
        RaftPeerId leader = division.getInfo().getLeaderId();
        boolean isLeader = division.getId().equals(leader);
        long millis = usualMillis + (leader == null || isLeader ? extraForMajority() : extra(leader)).toMillis();
        // The shortest timeout of a leader sets the pace of its heartbeats.
        long least = isLeader ? usualMillis : millis;
        // Ratis reads the two one after the other, and must never find an empty range. So the upper end falls only
        // in the call after the lower one.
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
        PeerLine line = lines.to(RaftMembers.node(peer));
        return line.isFar() ? QUEUE.plus(line.roundTrip().orElseThrow().multipliedBy(ROUND_TRIPS)) : Duration.ZERO;
    }

    private void set(String name, long before, long millis) {
        if (millis == before) {
            return;
        }
        try {
            Field field = settings.getClass().getDeclaredField(name);
            field.setAccessible(true);
            field.set(settings, TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS));
        } catch (ReflectiveOperationException another) {
            throw new IllegalStateException("another version of Ratis than this was written for", another);
        }
    }
}
