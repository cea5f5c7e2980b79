package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.util.Set;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;

/// Resets the Raft connections that have failed and are no longer used. gRPC retries such a connection for half
/// an hour, with pauses of up to two minutes, and refuses all calls during a pause. A later election would
/// therefore fail although the peer is running again. The retries would also reach a node that has renewed its
/// key, and cause warnings. Only one thread may use this class.
final class FailedConnections {
    private final RaftServer.Division division;
    private Set<RaftPeerId> before;

    FailedConnections(RaftServer.Division division) {
        this.division = division;
        this.before = RaftMembers.all(division.getRaftConf());
    }

    /// Called once per second.
    void reset() {
        Set<RaftPeerId> members = RaftMembers.all(division.getRaftConf());
        before.stream()
                .filter(peer -> !members.contains(peer))
                .forEach(SilentPeers.reconnecting(division.getRaftServer()));
        before = members;
        if (division.getInfo().isFollower()) {
            division.getRaftConf().getAllPeers().forEach(voter -> resetIfFailed(voter.getId()));
        }
    }

    private void resetIfFailed(RaftPeerId peer) {
        try {
            if (!peer.equals(division.getId())
                    && RatisInternals.connection(division.getRaftServer(), peer).getChannel()
                            instanceof ManagedChannel channel
                    && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
                channel.enterIdle();
            }
        } catch (IOException closed) {
            // The connection is being replaced, or the server is stopping.
        }
    }
}
