package dev.lockstep.cluster.consensus.ratis;

import static dev.lockstep.cluster.consensus.ratis.RatisConsensus.checked;
import static dev.lockstep.cluster.consensus.ratis.RatisConsensus.failed;

import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/// Changes the membership or transfers the leadership. This class runs on the leader. Thread-safe.
final class MemberChanges {
    private static final long FEED_MILLIS = 100;
    private static final long SILENT_MILLIS = 5_000;
    private static final long LOST_MILLIS = 30_000;
    private static final String LEAVING = "the leader is leaving the cluster: repeat the command";

    private final RaftServer server;
    private final RaftServer.Division division;
    private final EntrySenders senders;
    private final ScheduledExecutorService timer;
    private final ClientId client;
    private final AtomicLong calls;
    private final Runnable writeNothing;

    /// @param writeNothing appends an empty entry to the log
    MemberChanges(
            RaftServer server,
            RaftServer.Division division,
            EntrySenders senders,
            ScheduledExecutorService timer,
            ClientId client,
            AtomicLong calls,
            Runnable writeNothing) {
        this.server = server;
        this.division = division;
        this.senders = senders;
        this.timer = timer;
        this.client = client;
        this.calls = calls;
        this.writeNothing = writeNothing;
    }

    CompletableFuture<Long> change(MemberChange change) {
        if (isLeaving()) {
            return failed(LEAVING);
        }
        RaftConfiguration now = division.getRaftConf();
        Collection<RaftPeer> voters = now.getCurrentPeers();
        Collection<RaftPeer> learners = now.getCurrentPeers(RaftPeerRole.LISTENER);
        if (change.standing() != Standing.GONE && RaftMembers.isNameTaken(change.member(), voters, learners)) {
            return failed(
                    "the cluster already has a node " + change.member().node() + " with a different state directory");
        }
        Optional<String> obstacle = change.obstacle(
                voters.stream().map(RaftMembers::member).toList(),
                voters.stream()
                        .filter(peer -> !RaftMembers.isWitness(peer))
                        .map(RaftMembers::member)
                        .toList());
        if (obstacle.isPresent()) {
            return failed(obstacle.get());
        }
        boolean isVoter = now.getPeer(RaftMembers.peerId(change.member())) != null;
        if (change.isDemotion() && RaftMembers.peerId(change.member()).equals(server.getId())) {
            // Ratis would let a demoted leader go on leading.
            return failed(change.member().node() + " is the leader: repeat the command");
        }
        if (isVoter
                && !change.isDemotion()
                && (change.standing() == Standing.LEARNER || change.standing().isReader())) {
            // This is a late request from the time when the voter was joining.
            return CompletableFuture.completedFuture(now.getLogEntryIndex());
        }
        SetConfigurationRequest request = new SetConfigurationRequest(
                client,
                server.getId(),
                division.getMemberId().getGroupId(),
                calls.incrementAndGet(),
                SetConfigurationRequest.Arguments.newBuilder()
                        .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                        .setServersInCurrentConf(List.copyOf(voters))
                        .setListenersInCurrentConf(List.copyOf(learners))
                        .setServersInNewConf(RaftMembers.voters(voters, change))
                        .setListenersInNewConf(RaftMembers.learners(learners, change))
                        .build());
        senders.keepMembers(division);
        CompletableFuture<Long> changed;
        try {
            changed = server.setConfigurationAsync(request)
                    .thenApply(reply -> checked(reply).getLogIndex());
        } catch (IOException refused) {
            return CompletableFuture.failedFuture(refused);
        }
        ScheduledFuture<?> feeding =
                timer.scheduleAtFixedRate(() -> feed(change, changed), FEED_MILLIS, FEED_MILLIS, TimeUnit.MILLISECONDS);
        var _ = changed.thenRunAsync(() -> requireSender(RaftMembers.peerId(change.member())), timer);
        return changed.whenComplete((index, failure) -> feeding.cancel(false));
    }

    /// A leader that has removed itself closes its log while it holds the server's lock, and waits for all
    /// requests to finish. A request that needs this lock would cause a deadlock.
    private boolean isLeaving() {
        return !RaftMembers.isIn(server.getId(), division.getRaftConf());
    }

    /// Gives up the leadership if the thread that sends log entries to a new member has stopped. Ratis may
    /// wrongly treat such a member as caught up. The member would then receive no entries until another leader is
    /// elected.
    private void requireSender(RaftPeerId member) {
        if (division.getInfo().isLeader()
                && !member.equals(server.getId())
                && RaftMembers.isIn(member, division.getRaftConf())
                && silentMillis(member).isEmpty()) {
            var _ = transfer(null);
        }
    }

    /// Keeps a joining node supplied with log entries. Ratis sends entries to a joining node only while new
    /// entries arrive, so this method writes empty entries on an idle cluster.
    ///
    /// An unresponsive joining node blocks all other membership changes until Ratis abandons the join. Ratis
    /// abandons a join only while the log is idle, or when this node loses the leadership. If the joining node
    /// stops responding, this method therefore stops writing entries, and later gives up the leadership. If the
    /// thread that sends entries to the joining node has failed, this method gives up the leadership immediately,
    /// because Ratis restarts such threads only for members.
    private void feed(MemberChange change, CompletableFuture<Long> changed) {
        RaftPeerId joiner = RaftMembers.peerId(change.member());
        boolean isComing = change.standing() != Standing.GONE && !RaftMembers.isIn(joiner, division.getRaftConf());
        long silentMillis = isComing ? silentMillis(joiner).orElse(Long.MAX_VALUE) : 0;
        if (silentMillis < SILENT_MILLIS) {
            writeNothing.run();
        } else if (silentMillis > LOST_MILLIS && !changed.isDone()) {
            var _ = transfer(null);
        }
    }

    /// @return the milliseconds since the peer last responded, or empty if no sender is running for the peer
    OptionalLong silentMillis(RaftPeerId peer) {
        return division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                .filter(follower -> follower.getId().getId().equals(peer.toByteString()))
                .mapToLong(ServerRpcProto::getLastRpcElapsedTimeMs)
                .min(); // An IdleSender never gets an answer.
    }

    /// @param to the new leader, or null to step down and let any node be elected
    CompletableFuture<Long> transfer(@Nullable RaftPeerId to) {
        if (isLeaving()) {
            return failed(LEAVING);
        }
        TransferLeadershipRequest request = new TransferLeadershipRequest(
                client, server.getId(), division.getMemberId().getGroupId(), calls.incrementAndGet(), to, 10_000);
        try {
            return server.transferLeadershipAsync(request)
                    .thenApply(reply -> checked(reply).getLogIndex());
        } catch (IOException refused) {
            return CompletableFuture.failedFuture(refused);
        }
    }
}
