package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.MemberChange;
import dev.lockstep.cluster.consensus.MemberChange.Standing;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.members.JoinTerms.Duty;
import dev.lockstep.cluster.members.Promotion;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// The leader fails after it has sent a new member list to the joining node, but to no other voter. The next leader
/// does not know that list.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class UncommittedJoinIT {
    /// A leader without a majority steps down after this time, and has to append the list before.
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(5);

    @TempDir
    private Path home;

    private RatisCluster cluster;
    private Member newcomer;
    private Member leader;
    private List<Member> others;

    @BeforeEach
    void start() throws IOException {
        cluster = new RatisCluster(home, 1000);
        cluster.setElectionTimeout(ELECTION_TIMEOUT);
        cluster.startUntilOneLeads();
        leader = cluster.leader();
        others = cluster.founders().stream().filter(one -> !one.equals(leader)).toList();
        newcomer = RatisCluster.newcomer(4);
        cluster.start(newcomer);
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @Test
    void nodeAsksAgainIfItsJoinWasNotCommitted() throws Exception {
        Promotion promotion = promotion(Duty.WRITING_READER);
        appendWithoutMajority(Standing.WRITING_READER);
        cluster.await(
                "the newcomer has the list",
                () -> cluster.log(newcomer).members().readers().contains(newcomer));
        electAnotherLeader();
        assertThat(cluster.log(others.getFirst()).members().all()).doesNotContain(newcomer);

        cluster.await("the node has joined", () -> promotion.round().isEmpty());

        cluster.await(
                "the others know the reader",
                () -> cluster.log(others.getFirst()).members().readers().contains(newcomer));
        assertReceivesEntries();
    }

    @Test
    void learnerAsksAgainIfItsPromotionWasNotCommitted() throws Exception {
        Promotion promotion = promotion(Duty.SERVER);
        assertThat(cluster.ended("the join", cluster.log(leader).change(new MemberChange(newcomer, Standing.LEARNER))))
                .isCompleted();
        appendWithoutMajority(Standing.VOTER);
        cluster.await(
                "the newcomer has the list",
                () -> cluster.log(newcomer).members().voters().contains(newcomer));
        assertThat(promotion.round()).as("the promotion is not finished").isPresent();
        electAnotherLeader();

        cluster.await("the node is a voter", () -> promotion.round().isEmpty());

        cluster.await(
                "the others know the voter",
                () -> cluster.log(others.getFirst()).members().voters().contains(newcomer));
        assertReceivesEntries();
    }

    private void appendWithoutMajority(Standing standing) throws IOException {
        cluster.proposeToAll("before");
        for (Member other : others) {
            cluster.stop(other);
        }
        var _ = cluster.log(leader).change(new MemberChange(newcomer, standing));
    }

    private void electAnotherLeader() throws IOException {
        cluster.stop(leader);
        cluster.setElectionTimeout(RatisCluster.STABLE_LEADER);
        for (Member other : others) {
            cluster.start(other);
        }
        cluster.proposeUntilCommitted(others.getFirst(), Bytes.utf8("after"));
    }

    private void assertReceivesEntries() {
        cluster.await(
                "the newcomer has the new leader's entry",
                () -> cluster.state(newcomer).commands().contains("after"));
    }

    private Promotion promotion(Duty duty) {
        Promotion.Newcomer folder = new Promotion.Newcomer() {
            @Override
            public boolean hasPlacedAll() {
                return cluster.state(newcomer).commands().contains("after");
            }

            @Override
            public void joined() {}
        };
        PeerCalls calls = new PeerCalls() {
            @Override
            public CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout) {
                Standing standing = switch (method) {
                    case "join.read" -> Standing.WRITING_READER;
                    case "join.vote" -> Standing.VOTER;
                    default -> Standing.LEARNER;
                };
                return cluster.log(others.getFirst())
                        .change(new MemberChange(newcomer, standing))
                        .thenApply(_ -> Bytes.EMPTY);
            }

            @Override
            public void close() {}
        };
        List<PeerCalls.Target> known = others.stream().map(PeerCalls.Target::of).toList();
        return new Promotion(newcomer, duty, cluster.log(newcomer), calls, known, folder, _ -> {});
    }
}
