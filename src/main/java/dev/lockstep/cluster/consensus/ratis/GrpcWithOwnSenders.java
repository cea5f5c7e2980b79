package dev.lockstep.cluster.consensus.ratis;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;

/// The gRPC transport of Ratis, extended with [EntrySender] to send the leader's entries and with [StoredEntries]
/// to answer the leader. Ratis instantiates this class by its name.
public final class GrpcWithOwnSenders implements RpcType {
    private static final String CONFIRMED = "lockstep.confirmed.entries";
    private static final String SENDERS = "lockstep.entry.senders";
    private static final String DISK = "lockstep.full.disk.guard";

    static void hand(ConfirmedEntries confirmed, EntrySenders senders, FullDiskGuard disk, Parameters parameters) {
        parameters.put(DISK, disk, FullDiskGuard.class);
        parameters.put(CONFIRMED, confirmed, ConfirmedEntries.class);
        parameters.put(SENDERS, senders, EntrySenders.class);
    }

    @Override
    public String name() {
        return GrpcWithOwnSenders.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        ConfirmedEntries confirmed = parameters.getNonNull(CONFIRMED, ConfirmedEntries.class);
        EntrySenders senders = parameters.getNonNull(SENDERS, EntrySenders.class);
        FullDiskGuard disk = parameters.getNonNull(DISK, FullDiskGuard.class);
        return new GrpcFactory(parameters) {
            // Ratis sometimes creates two senders for one follower, and only the first may be an IdleSender. For
            // each follower, this map remembers the leadership in which the first sender was created.
            private final Map<RaftPeerId, LeaderState> idle = new ConcurrentHashMap<>();

            @Override
            public GrpcServices newRaftServerRpc(RaftServer server) {
                return super.newRaftServerRpc(new StoredEntries(server, confirmed, senders, disk));
            }

            @Override
            public LogAppender newLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo follower) {
                if (IdleSender.isOneOfTwo(server, follower) && !leader.equals(idle.put(follower.getId(), leader))) {
                    return new IdleSender(server, leader, follower);
                }
                EntrySender sender = new EntrySender(server, leader, follower, senders.linkTo(follower.getId()));
                senders.add(sender);
                return sender;
            }
        };
    }
}
