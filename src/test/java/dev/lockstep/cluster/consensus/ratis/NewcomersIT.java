package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.RemovedFromCluster;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests membership changes in which a new node or the leader fails.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class NewcomersIT {
    @TempDir
    private Path home;

    private RatisCluster cluster;
    private Member lost;
    private Member here;

    @BeforeEach
    void start() throws IOException {
        cluster = new RatisCluster(home, 1000);
        cluster.setElectionTimeout(RatisCluster.STABLE_LEADER);
        for (Member member : cluster.founders()) {
            cluster.start(member);
        }
        List<Member> leaders = new ArrayList<>();
        cluster.await("there is a leader", () -> {
            cluster.founders().stream()
                    .filter(member -> cluster.log(member).status().role() == ConsensusStatus.RaftRole.LEADER)
                    .filter(member -> cluster.log(member).status().hasQuorum())
                    .forEach(leaders::add);
            return !leaders.isEmpty();
        });
        here = leaders.getFirst();
        lost = cluster.founders().stream()
                .filter(member -> !member.equals(here))
                .findFirst()
                .orElseThrow();
        cluster.stop(lost);
        assertThat(change(lost, Standing.GONE)).isCompleted();
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private Member otherVoter() {
        return cluster.founders().stream()
                .filter(one -> !one.equals(here) && !one.equals(lost))
                .findFirst()
                .orElseThrow();
    }

    private CompletableFuture<Void> change(Member member, Standing standing) {
        return cluster.ended("the change", cluster.log(here).change(new MemberChange(member, standing)));
    }

    /// A node that has renewed its key is not in the member list of its own log until it has joined again.
    @Test
    void nodeWhoseLogFailsWhileItRejoinsDoesNotReportARemoval() throws IOException {
        Member other = otherVoter();
        cluster.proposeUntilCommitted(other, Bytes.utf8("first"));
        cluster.stop(other);
        Member renewed = cluster.withNewStore(other);
        Files.move(
                cluster.directory(other).getParent(), cluster.directory(renewed).getParent());
        cluster.start(renewed);

        ((RatisConsensus) cluster.log(renewed)).division.close();

        assertThat(cluster.state(renewed).failures()).isNotEmpty().noneMatch(RemovedFromCluster.class::isInstance);
    }

    /// A voter that has missed its demotion starts an election. Ratis would tell it to shut down.
    @Test
    void readerThatAsksForVotesIsNotToldToShutDown() throws IOException {
        Member reader = otherVoter();
        MemberChange demotion = new MemberChange(reader, Standing.WRITING_READER, List.of(here.store()));
        assertThat(cluster.ended("the demotion", cluster.log(here).change(demotion)))
                .isCompleted();
        RaftServer.Division division = ((RatisConsensus) cluster.log(reader)).division;

        RequestVoteReplyProto reply = division.getRaftServer()
                .getServerRpc()
                .requestVote(RequestVoteRequestProto.newBuilder()
                        .setServerRequest(RaftRpcRequestProto.newBuilder()
                                .setRequestorId(division.getId().toByteString())
                                .setReplyId(RaftMembers.peerId(here).toByteString())
                                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(cluster.group())))
                        .setPreVote(true)
                        .build());

        assertThat(reply.getShouldShutdown()).isFalse();
    }

    /// A new node may be killed while it is joining.
    @Test
    void unreachableNewNodeDoesNotBlockLaterJoins() throws IOException {
        Member gone = cluster.withNewStore(lost);
        assertThat(change(gone, Standing.LEARNER)).isCompletedExceptionally();
        Member next = cluster.withNewStore(gone);
        cluster.start(next);
        assertThat(change(next, Standing.LEARNER)).isCompleted();
    }

    /// A node keeps its log when it rotates its key. The member list in that log does not contain the node's new
    /// identity.
    @Test
    void learnerRejoinsAsALearnerAfterKeyRotation() throws IOException {
        Member learner = RatisCluster.newcomer(5);
        cluster.start(learner);
        assertThat(change(learner, Standing.LEARNER)).isCompleted();
        cluster.proposeUntilCommitted(here, Bytes.utf8("first"));
        cluster.await(
                "the learner has the entry",
                () -> cluster.state(learner).commands().contains("first"));
        cluster.stop(learner);
        assertThat(change(learner, Standing.GONE)).isCompleted();
        Member renewed = cluster.withNewStore(learner);
        Files.move(
                cluster.directory(learner).getParent(),
                cluster.directory(renewed).getParent());
        cluster.start(renewed);
        assertThat(change(renewed, Standing.LEARNER)).isCompleted();
        assertThat(cluster.log(renewed).status().role()).isEqualTo(ConsensusStatus.RaftRole.LEARNER);

        long term = cluster.log(here).status().term();
        cluster.stop(here);
        cluster.start(here);
        cluster.proposeUntilCommitted(here, Bytes.utf8("second"));

        cluster.await(
                "the learner has the entry",
                () -> cluster.state(renewed).commands().contains("second"));
        assertThat(cluster.log(renewed).status().term()).isGreaterThan(term);
        assertThat(change(renewed, Standing.VOTER)).isCompleted();
        cluster.await(
                "the learner is" + " a voter",
                () -> cluster.log(renewed).status().role() == ConsensusStatus.RaftRole.FOLLOWER);
    }

    /// The learners have joined one after the other, and none of them is a voter yet.
    @Test
    void learnersKeepReceivingRaftLogEntriesAfterAnotherNodeFailsToJoin() throws IOException {
        List<Member> learners = List.of(RatisCluster.newcomer(5), RatisCluster.newcomer(6));
        for (Member learner : learners) {
            cluster.start(learner);
            assertThat(change(learner, Standing.LEARNER)).isCompleted();
        }
        long term = cluster.log(here).status().term();
        assertThat(change(RatisCluster.newcomer(7), Standing.LEARNER)).isCompletedExceptionally();

        cluster.proposeUntilCommitted(here, Bytes.utf8("later"));

        cluster.await(
                "all learners have the entry",
                () -> learners.stream()
                        .allMatch(learner -> cluster.state(learner).commands().contains("later")));
        assertThat(cluster.log(here).status().term()).isEqualTo(term);
    }

    @Test
    void voterWhoseSenderRestartsKeepsReceivingEntriesAfterAnotherNodeFailsToJoin() throws IOException {
        Member absent = RatisCluster.newcomer(7);
        Member voter = cluster.founders().stream()
                .filter(member -> !member.equals(here) && !member.equals(lost))
                .findFirst()
                .orElseThrow();
        long term = cluster.log(here).status().term();
        AtomicBoolean isJoining = new AtomicBoolean();
        AtomicBoolean hasFailed = new AtomicBoolean();
        CodeInjectionForTesting.put(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (_, _, arguments) -> {
            if (isFor(absent, arguments[0])) {
                isJoining.set(true);
            } else if (isJoining.get() && isFor(voter, arguments[0]) && !hasFailed.getAndSet(true)) {
                throw new IllegalStateException("the sender fails");
            }
            return false;
        });
        try {
            assertThat(change(absent, Standing.LEARNER)).isCompletedExceptionally();
        } finally {
            CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
        }

        cluster.proposeUntilCommitted(here, Bytes.utf8("later"));

        assertThat(hasFailed).isTrue();
        assertThat(cluster.log(here).status().term()).isEqualTo(term);
    }

    private static boolean isFor(Member receiver, Object message) {
        return message instanceof AppendEntriesRequestProto request
                && RaftMembers.peerId(receiver)
                        .toByteString()
                        .equals(request.getServerRequest().getReplyId());
    }

    /// After the restart, the new leader's member list contains the promoted node twice: as a learner and as a
    /// voter.
    @Test
    void learnerBecomesAVoterAlthoughTheLeaderRestartsDuringThePromotion() throws IOException {
        Member learner = cluster.withNewStore(lost);
        cluster.start(learner);
        assertThat(change(learner, Standing.LEARNER)).isCompleted();
        Member other = cluster.founders().stream()
                .filter(member -> !member.equals(here) && !member.equals(lost))
                .findFirst()
                .orElseThrow();
        beginToVote(learner, other);
        cluster.stop(here);
        cluster.start(here);
        cluster.start(other);
        cluster.await(
                "the learner is a voter",
                () -> cluster.log(other).members().learners().isEmpty()
                        && cluster.log(other).members().voters().contains(learner));
        cluster.await("the leader hears from the new voter", () -> {
            Member leader = cluster.log(here).status().role() == ConsensusStatus.RaftRole.LEADER ? here : other;
            MemberChanges changes = (MemberChanges) RatisCluster.field(cluster.log(leader), "changes");
            return changes.silentMillis(RaftMembers.peerId(learner)).orElse(Long.MAX_VALUE)
                    < RatisCluster.STABLE_LEADER.toMillis();
        });
    }

    /// Starts promoting `learner` to a voter. The node `other` is stopped first, so that the promotion enters the
    /// leader's log but cannot be committed.
    private void beginToVote(Member learner, Member other) throws IOException {
        while (true) {
            cluster.stop(other);
            var _ = cluster.log(here).change(new MemberChange(learner, Standing.VOTER));
            cluster.await(
                    "the change is in the log, or the leader has stepped down", () -> isVoter(learner) || !leads());
            if (isVoter(learner)) {
                return;
            }
            // The leader has stepped down before it appended the promotion. A leader steps down after one
            // second without a majority, and a busy machine may need longer to append the entry. Try again.
            cluster.start(other);
            cluster.await("there is a leader", () -> cluster.log(here).status().hasQuorum());
            // The transfer is retried, because it may fail, or the other node may be elected in the meantime.
            cluster.await("the original leader is the leader again", () -> {
                if (!leads()) {
                    var _ = cluster.ended("the transfer", cluster.log(other).transferLeadership(here));
                }
                return leads();
            });
        }
    }

    private boolean isVoter(Member member) {
        return cluster.log(here).members().voters().contains(member);
    }

    private boolean leads() {
        return cluster.log(here).status().role() == ConsensusStatus.RaftRole.LEADER;
    }
}
