package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests how the leader sends entries and commit indexes. Heartbeats are several seconds apart here, so the tests
/// would time out if they depended on heartbeats.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class EntrySenderIT {
    private static final int PROPOSALS = 40;
    private static final int EDIT_ROUNDS = 10;
    private static final int EDITS_PER_ROUND = 10;

    @TempDir
    private Path directory;

    private final Queue<AppendEntriesRequestProto> sent = new ConcurrentLinkedQueue<>();

    @AfterEach
    void listenNoMore() {
        CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
    }

    @Test
    void followerReceivesAboutTwoMessagesPerLogEntry() throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            cluster.setElectionTimeout(Duration.ofSeconds(10));
            for (Member member : cluster.founders()) {
                cluster.start(member);
            }
            cluster.proposeToAll("first");
            listen(cluster);
            long begunNanos = System.nanoTime();
            for (int number = 0; number < PROPOSALS; number++) {
                cluster.proposeToAll("proposal " + number);
            }
            // The leader repeats a message that is unanswered for a second, which happens on a busy machine.
            long repeats = Duration.ofNanos(System.nanoTime() - begunNanos).toSeconds();
            for (Member member : cluster.founders()) {
                List<AppendEntriesRequestProto> received = sent.stream()
                        .filter(message -> message.getServerRequest()
                                .getReplyId()
                                .equals(RaftMembers.peerId(member).toByteString()))
                        .toList();
                // The limit allows for an occasional heartbeat.
                assertThat(received.size()).isLessThan(2 * PROPOSALS + PROPOSALS / 2 + (int) repeats);
            }
        }
    }

    /// An edit through the API reads and then proposes. Only two nodes run, so each step needs the one follower.
    @Test
    void consecutiveReadsAndProposalsNeverWaitForAHeartbeat() throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            cluster.setElectionTimeout(Duration.ofHours(1));
            cluster.startUntilOneLeads();
            cluster.proposeToAll("first");
            Member leader = cluster.leader();
            List<Member> followers = cluster.founders().stream()
                    .filter(member -> !member.equals(leader))
                    .toList();
            cluster.stop(followers.getLast());

            for (Member editor : List.of(leader, followers.getFirst())) {
                for (int round = 0; round < EDIT_ROUNDS; round++) {
                    long last = cluster.ended("the edits", editRepeatedly(cluster.log(editor)))
                            .join();
                    cluster.await(
                            "the editor has applied the edits",
                            () -> cluster.state(editor).appliedIndex() >= last);
                }
            }
        }
    }

    /// A call may time out on a busy machine. A read on the leader has no timeout, so a lost wake-up still shows.
    private static CompletableFuture<Long> editRepeatedly(Consensus log) {
        CompletableFuture<Long> edits = CompletableFuture.completedFuture(0L);
        for (int number = 0; number < EDITS_PER_ROUND; number++) {
            edits = edits.thenComposeAsync(_ -> log.readIndex()).thenComposeAsync(_ -> log.propose(Bytes.utf8("edit")));
        }
        return edits.exceptionally(_ -> 0L);
    }

    /// The leader must recover from the lost acknowledgement without sending a later entry, because a new leader
    /// accepts no later entry until its first entry is committed.
    @Test
    void raftLogEntryIsCommittedAlthoughItsOnlyAcknowledgementWasLost() throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            List<Cable> cables = startWithCables(cluster);
            Member leader = cluster.leader();
            List<Member> followers = cluster.founders().stream()
                    .filter(member -> !member.equals(leader))
                    .toList();
            cluster.stop(followers.getLast());
            Cable cable = cables.get(cluster.founders().indexOf(followers.getFirst()));
            RaftLog log = ((RatisConsensus) cluster.log(followers.getFirst())).division.getRaftLog();
            long before = log.getFlushIndex();

            cable.loseAnswers();
            var _ = cluster.log(leader).propose(Bytes.utf8("unconfirmed"));
            cluster.await("the follower has the entry", () -> log.getFlushIndex() > before);
            cable.reset();

            cluster.await(
                    "the entry is committed",
                    () -> cluster.state(leader).commands().contains("unconfirmed"));
        }
    }

    /// The other follower's acknowledgement commits the entry, and no later entry is written.
    @Test
    void followerCanBecomeTheLeaderAlthoughItsLastAcknowledgementWasLost() throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            List<Cable> cables = startWithCables(cluster);
            Member leader = cluster.leader();
            Member follower = cluster.founders().stream()
                    .filter(member -> !member.equals(leader))
                    .findFirst()
                    .orElseThrow();
            Cable cable = cables.get(cluster.founders().indexOf(follower));
            RaftLog log = ((RatisConsensus) cluster.log(follower)).division.getRaftLog();

            cable.loseAnswers();
            long last = cluster.ended("the proposal", cluster.log(leader).propose(Bytes.utf8("unconfirmed")))
                    .join();
            cluster.await("the follower has the entry", () -> log.getFlushIndex() >= last);
            cable.reset();

            cluster.await(
                    "the leader knows that both followers have the entry",
                    () -> cluster.log(leader).status().peers().stream().allMatch(peer -> peer.matchIndex() >= last));
            assertThat(cluster.ended("the transfer", cluster.log(leader).transferLeadership(follower)))
                    .isCompleted();
        }
    }

    private static List<Cable> startWithCables(RatisCluster cluster) throws IOException {
        List<Cable> cables = cluster.routeThroughCables();
        cluster.setElectionTimeout(Duration.ofSeconds(6));
        cluster.startUntilOneLeads();
        cluster.proposeToAll("first");
        return cables;
    }

    /// The last leader needs the first one for its majority.
    @Test
    void leaderNeedsFewMessagesToReplaceManyUncommittedEntries() throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            cluster.setElectionTimeout(Duration.ofHours(1));
            cluster.startUntilOneLeads();
            cluster.proposeToAll("first");
            Member former = cluster.leader();
            List<Member> others = cluster.founders().stream()
                    .filter(member -> !member.equals(former))
                    .toList();
            for (Member member : others) {
                cluster.stop(member);
            }
            appendMany(cluster, former);
            cluster.stop(former);
            cluster.setElectionTimeout(RatisCluster.STABLE_LEADER);
            for (Member member : others) {
                cluster.start(member);
            }
            // Both running members store each committed entry, whichever of them leads.
            Member leader = others.getFirst();
            for (int number = 0; number < PROPOSALS; number++) {
                cluster.proposeUntilCommitted(leader, Bytes.utf8("second"));
            }
            for (Member member : others) {
                cluster.stop(member);
            }
            listen(cluster);

            cluster.start(leader);
            cluster.start(former);
            cluster.await(
                    "the former leader has the entries of its successor",
                    () -> cluster.state(former).commands().contains("second"));

            assertThat(sent.stream()
                            .map(message -> message.getPreviousLog().getIndex())
                            .distinct())
                    .hasSizeLessThan(PROPOSALS / 2);
        }
    }

    private static void appendMany(RatisCluster cluster, Member leader) {
        RaftLog log = ((RatisConsensus) cluster.log(leader)).division.getRaftLog();
        long last = log.getFlushIndex() + PROPOSALS;
        for (int number = 0; number < PROPOSALS; number++) {
            var _ = cluster.log(leader).propose(Bytes.utf8(leader.node() + " " + number));
        }
        cluster.await("the leader has stored the entries", () -> log.getFlushIndex() >= last);
    }

    /// @param isAnswerDue whether log entries are in flight when the leader's sender fails. If so, the new node
    ///     becomes a member when it acknowledges those entries
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void newNodeJoinsEvenIfLogReplicationFailsOnce(boolean isAnswerDue) throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            cluster.startUntilOneLeads();
            // These entries do not fit into one message.
            for (int number = 0; number < 3; number++) {
                cluster.proposeToAll(number + "x".repeat(600_000));
            }
            Member newcomer = RatisCluster.newcomer(4);
            cluster.start(newcomer);
            AtomicBoolean hasFailed = new AtomicBoolean();
            AtomicBoolean mayFail = new AtomicBoolean(!isAnswerDue);
            CodeInjectionForTesting.put(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (_, _, arguments) -> {
                if (arguments[0] instanceof AppendEntriesRequestProto message
                        && message.getServerRequest()
                                .getReplyId()
                                .equals(RaftMembers.peerId(newcomer).toByteString())) {
                    if (mayFail.get() && !hasFailed.getAndSet(true)) {
                        throw new IllegalStateException("the sender fails");
                    }
                    mayFail.set(message.getEntriesCount() > 0
                            && message.getEntries(0).getIndex() == 0);
                }
                return false;
            });

            cluster.await(
                    "the newcomer is a learner",
                    () -> !cluster.ended(
                                    "the change",
                                    cluster.log(cluster.founders().getFirst())
                                            .change(new MemberChange(newcomer, Standing.LEARNER)))
                            .isCompletedExceptionally());

            assertThat(hasFailed).isTrue();
            cluster.await(
                    "the newcomer has the log",
                    () -> cluster.state(newcomer).commands().size() == 3);
        }
    }

    private void listen(RatisCluster cluster) {
        CodeInjectionForTesting.put(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (_, _, arguments) -> {
            boolean isHere = arguments[0] instanceof AppendEntriesRequestProto message
                    && message.getServerRequest()
                            .getRaftGroupId()
                            .getId()
                            .equals(cluster.group().toByteString());
            if (isHere) {
                sent.add((AppendEntriesRequestProto) arguments[0]);
            }
            return isHere;
        });
    }
}
