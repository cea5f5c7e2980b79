package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.ratis.internals.RatisInternals;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests the transfer of the leadership, and the connections that its election needs.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class LeadershipTransferIT {
    private static final String TRANSFER = "RaftServerImpl.startLeaderElection";
    private static final String VOTE = "RaftServerImpl.requestVote";

    @TempDir
    private Path home;

    private RatisCluster cluster;
    private Member leader;
    private Member next;
    private Member third;

    @BeforeEach
    void start() throws IOException {
        cluster = new RatisCluster(home, 1000);
        cluster.setElectionTimeout(RatisCluster.STABLE_LEADER);
        cluster.startUntilOneLeads();
        cluster.proposeToAll("first");
        leader = cluster.leader();
        List<Member> others =
                cluster.founders().stream().filter(one -> !one.equals(leader)).toList();
        next = others.getFirst();
        third = others.getLast();
    }

    @AfterEach
    void stop() throws IOException {
        CodeInjectionForTesting.remove(TRANSFER);
        CodeInjectionForTesting.remove(VOTE);
        cluster.close();
    }

    @Test
    void transferSucceedsAlthoughAnotherNodeWinsTheFirstElection() {
        AtomicInteger transfers = new AtomicInteger();
        CodeInjectionForTesting.put(TRANSFER, (_, _, _) -> transfers.incrementAndGet() > 0);
        long firstTerm = cluster.log(leader).status().term();
        CodeInjectionForTesting.put(VOTE, (_, candidate, _) -> {
            boolean hasOtherWon = Stream.of(leader, third)
                    .map(one -> cluster.log(one).status())
                    .anyMatch(status -> status.term() > firstTerm && status.hasQuorum());
            if (candidate.equals(RaftMembers.peerId(next)) && !hasOtherWon) {
                throw new IllegalStateException("the request for the vote is lost");
            }
            return true;
        });

        assertThat(cluster.ended("the transfer", cluster.log(third).transferLeadership(next)))
                .isCompleted();

        assertThat(transfers).hasValueGreaterThan(1);
    }

    @Test
    void leaderWithAFullDiskHandsOverStoresNothingAndCatchesUpLater() {
        cluster.fullDisks().add(leader);
        long before = cluster.log(leader).status().commitIndex();

        cluster.proposeUntilCommitted(next, Bytes.utf8("second"));

        assertThat(cluster.leader()).isNotEqualTo(leader);
        RaftLog stored = ((RatisConsensus) cluster.log(leader)).division.getRaftLog();
        assertThat(stored.getNextIndex()).isEqualTo(before + 1);
        cluster.fullDisks().clear();
        cluster.proposeToAll("third");
    }

    @Test
    void transferToAStoppedNodeFailsWithAdvice() throws IOException {
        cluster.stop(next);
        cluster.proposeUntilCommitted(leader, Bytes.utf8("second"));

        assertThat(cluster.ended("the transfer", cluster.log(leader).transferLeadership(next))
                        .exceptionNow())
                .hasMessageStartingWith(next.node() + " did not become the leader")
                .hasNoCause();
    }

    /// gRPC would refuse the follower's requests for votes until its backoff has ended.
    @Test
    void followerForgetsThatItsConnectionToAVoterHasFailed() throws IOException {
        cluster.stop(third);
        ManagedChannel channel = connection(next, third);
        CompletableFuture<Void> connecting = new CompletableFuture<>();
        channel.notifyWhenStateChanged(ConnectivityState.IDLE, () -> connecting.complete(null));
        var _ = channel.getState(true);
        cluster.await("the follower has tried to connect", connecting::isDone);

        cluster.await("the connection is idle again", () -> channel.getState(false) == ConnectivityState.IDLE);
    }

    /// The retries would reach the same node after it has renewed its key.
    @Test
    void leaderStopsConnectingToARemovedMember() throws IOException {
        ManagedChannel channel = connection(leader, third);
        cluster.stop(third);

        assertThat(cluster.ended("the removal", cluster.log(leader).change(new MemberChange(third, Standing.GONE))))
                .isCompleted();

        cluster.await("the connection is closed", channel::isShutdown);
    }

    private ManagedChannel connection(Member from, Member to) throws IOException {
        RaftServer server = ((RatisConsensus) cluster.log(from)).division.getRaftServer();
        return (ManagedChannel)
                RatisInternals.connection(server, RaftMembers.peerId(to)).getChannel();
    }
}
