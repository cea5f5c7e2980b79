package dev.lockstep.cluster.consensus.ratis;

import java.util.Comparator;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;

/// A log sender that does nothing, as a workaround for a bug in Ratis. If a learner is being promoted to a voter,
/// a newly elected leader creates two senders for that learner. This class replaces the first sender.
///
/// Ratis 3.3 creates one sender for the node as a voter, and another for the node as a learner. Ratis then
/// rejects the duplicate, and the elected node neither starts leading nor steps down. The cluster would never
/// have a leader again.
final class IdleSender extends LogAppenderBase {
    private final RaftPeerId ownId;

    IdleSender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
        super(server, leader, follower);
        this.ownId = RaftPeerId.valueOf(follower.getId() + "-as-voter");
    }

    /// Returns whether Ratis is creating two senders for this follower. This happens only while a newly elected
    /// leader is starting up.
    static boolean isOneOfTwo(RaftServer.Division server, FollowerInfo follower) {
        return !server.getInfo().isLeaderReady()
                && isListed(server.getRaftConf(), RaftPeerRole.FOLLOWER, follower)
                && isListed(server.getRaftConf(), RaftPeerRole.LISTENER, follower);
    }

    private static boolean isListed(RaftConfiguration members, RaftPeerRole role, FollowerInfo follower) {
        return members.getAllPeers(role).stream().anyMatch(peer -> peer.getId().equals(follower.getId()));
    }

    @Override
    public RaftPeerId getFollowerId() {
        return ownId;
    }

    @Override
    public long getCallId() {
        return 0;
    }

    @Override
    public Comparator<Long> getCallIdComparator() {
        return Comparator.naturalOrder();
    }

    @Override
    public void run() {
        // There is nothing to do, because the second sender sends the entries.
    }
}
