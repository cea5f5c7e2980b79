package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a leader answers a read only after a majority has confirmed the leadership. The confirmation must
/// be newer than the read request.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class LeadershipProofIT {
    @TempDir
    private Path directory;

    private RatisCluster cluster;
    private Member leader;

    @BeforeEach
    void startAll() throws IOException {
        cluster = new RatisCluster(directory, 1000);
        for (Member member : cluster.founders()) {
            cluster.start(member);
        }
        leader = cluster.founders().getFirst();
        cluster.await("a leader answers", () -> cluster.founders().stream().anyMatch(this::answersAsLeader));
    }

    @AfterEach
    void stopAll() throws IOException {
        cluster.close();
    }

    private boolean answersAsLeader(Member member) {
        leader = member;
        return cluster.log(member).status().role() == ConsensusStatus.RaftRole.LEADER && !isRefused(read());
    }

    private CompletableFuture<Long> read() {
        return cluster.ended("the read", cluster.log(leader).readIndex());
    }

    private static boolean isRefused(CompletableFuture<Long> read) {
        return read.isCompletedExceptionally();
    }

    private List<Member> followers() {
        return cluster.founders().stream()
                .filter(member -> !member.equals(leader))
                .toList();
    }

    @Test
    void readSucceedsIfOneOfTwoFollowersConfirmsTheLeader() {
        confirmsNothing(followers().get(0));
        assertThat(isRefused(read())).isFalse();
    }

    @Test
    void leaderRefusesReadsIfNoFollowerConfirmsItsLeadership() {
        followers().forEach(this::confirmsNothing);
        CompletableFuture<Long> proposal =
                cluster.ended("the proposal", cluster.log(leader).propose(Bytes.utf8("goes on")));
        assertThat(proposal).isCompleted();
        assertThat(isRefused(read())).isTrue();
    }

    @Test
    void readIsRefusedWhenTheFollowersAreInALaterTerm() {
        Bytes later = Bytes.wrap(
                ByteBuffer.allocate(Long.BYTES).putLong(0, Long.MAX_VALUE).array());
        for (Member follower : followers()) {
            cluster.port(follower).serve(PeerPort.LOG_CALLS, (caller, method, request) -> later);
        }
        assertThat(isRefused(read())).isTrue();
    }

    private void confirmsNothing(Member follower) {
        cluster.port(follower).serve(PeerPort.LOG_CALLS, (caller, method, request) -> {
            throw new IOException("cut off");
        });
    }
}
