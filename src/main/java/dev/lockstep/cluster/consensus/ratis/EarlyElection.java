package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.PeerCalls;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Lets a node with a pending proposal start an election as soon as the leader's process has exited. By default,
/// Ratis waits for the election timeout. That wait is necessary only if the leader's whole host stops responding.
///
/// Thread-safe.
final class EarlyElection {
    private static final Logger log = LoggerFactory.getLogger(EarlyElection.class);
    /// The delay between the election attempts of two nodes. It is longer than an election takes, because two
    /// simultaneous elections would split the votes.
    private static final long TURN_MILLIS = 100;

    private final RaftServer server;
    private final RaftServer.Division division;
    private final ScheduledExecutorService timer;
    private final AtomicBoolean isTurnSet = new AtomicBoolean();

    EarlyElection(RaftServer server, RaftServer.Division division, ScheduledExecutorService timer) {
        this.server = server;
        this.division = division;
        this.timer = timer;
    }

    /// Called when a call to the leader has failed.
    void failed(RaftPeerId leader, Throwable failure) {
        if (failure instanceof PeerCalls.Ended && isTurnSet.compareAndSet(false, true)) {
            var _ = timer.schedule(() -> startElection(leader), turn(leader) * TURN_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private int turn(RaftPeerId leader) {
        List<RaftPeerId> heirs = division.getRaftConf().getCurrentPeers().stream()
                .map(RaftPeer::getId)
                .filter(peer -> !peer.equals(leader))
                .sorted(Comparator.comparing(RaftPeerId::toString))
                .toList();
        return Math.max(0, heirs.indexOf(division.getId()));
    }

    private void startElection(RaftPeerId leader) {
        isTurnSet.set(false);
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        if (last == null || !leader.equals(division.getInfo().getLeaderId())) {
            return;
        }
        try {
            // This imitates the request that a leader sends to its successor during a leadership transfer.
            server.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(RaftRpcRequestProto.newBuilder()
                            .setRequestorId(leader.toByteString())
                            .setReplyId(division.getId().toByteString())
                            .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                                    division.getMemberId().getGroupId())))
                    .setLeaderLastEntry(last.toProto())
                    .build());
        } catch (IOException notNow) {
            log.atDebug().addKeyValue("cause", notNow.toString()).log("an early election could not be started");
        }
    }
}
