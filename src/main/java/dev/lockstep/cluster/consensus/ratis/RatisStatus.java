package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/// Converts the status of a Ratis division to a [ConsensusStatus].
final class RatisStatus {
    private RatisStatus() {}

    /// @param leader the current leader, or null if it is unknown
    static ConsensusStatus of(RaftServer.Division division, @Nullable Member leader) {
        DivisionInfo info = division.getInfo();
        boolean hasQuorum = info.isLeader() ? info.isLeaderReady() : leader != null;
        return new ConsensusStatus(
                role(info.getCurrentRole()),
                leader == null ? null : leader.node(),
                info.getCurrentTerm(),
                division.getRaftLog().getLastCommittedIndex(),
                info.getLastAppliedIndex(),
                snapshotIndex(division),
                hasQuorum,
                peers(division));
    }

    private static long snapshotIndex(RaftServer.Division division) {
        var snapshot = division.getStateMachine().getLatestSnapshot();
        return snapshot == null ? -1 : snapshot.getIndex();
    }

    private static List<ConsensusStatus.Peer> peers(RaftServer.Division division) {
        List<ConsensusStatus.Peer> found = new ArrayList<>();
        DivisionInfo info = division.getInfo();
        var leaderInfo = info.getRoleInfoProto().getLeaderInfo();
        // Ratis returns null if this node has just lost the leadership.
        long[] matches = Objects.requireNonNullElse(info.getFollowerMatchIndices(), new long[0]);
        for (RaftPeer peer : division.getRaftConf().getAllPeers()) {
            if (peer.getId().equals(division.getId())) {
                continue;
            }
            long match = -1;
            long silentMillis = -1;
            for (int i = 0; i < leaderInfo.getFollowerInfoCount(); i++) {
                var follower = leaderInfo.getFollowerInfo(i);
                if (follower.getId().getId().equals(peer.getId().toByteString())) {
                    silentMillis = follower.getLastRpcElapsedTimeMs();
                    match = i < matches.length ? matches[i] : -1;
                }
            }
            found.add(new ConsensusStatus.Peer(RaftMembers.node(peer.getId()), match, silentMillis));
        }
        return found;
    }

    private static RaftRole role(RaftPeerRole role) {
        return switch (role) {
            case LEADER -> RaftRole.LEADER;
            case CANDIDATE -> RaftRole.CANDIDATE;
            case LISTENER -> RaftRole.LEARNER;
            case FOLLOWER, UNRECOGNIZED -> RaftRole.FOLLOWER;
        };
    }
}
