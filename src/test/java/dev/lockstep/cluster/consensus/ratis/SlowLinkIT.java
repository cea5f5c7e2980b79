package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.PeerCalls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the log on a link that is so slow that one entry takes longer than the usual timeouts.
final class SlowLinkIT {
    private static final int BYTES_PER_SECOND = 40_000;
    private static final int COMMAND_BYTES = 256 << 10;

    @TempDir
    private Path home;

    private RatisCluster cluster;
    private List<Cable> cables;
    private Member leader;
    private Member follower;

    @BeforeEach
    void start() throws IOException {
        cluster = new RatisCluster(home, 1000);
        cables = cluster.routeThroughCables();
        // The election timeout is long, so that neither a heartbeat that is delayed by a slow entry nor a busy
        // machine causes an election.
        cluster.setElectionTimeout(Duration.ofSeconds(5));
        cluster.startUntilOneLeads();
        cluster.proposeToAll("first");
        leader = cluster.leader();
        follower = cluster.founders().stream()
                .filter(one -> !one.equals(leader))
                .findFirst()
                .orElseThrow();
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    private Cable cableTo(Member member) {
        return cables.get(cluster.founders().indexOf(member));
    }

    private static Bytes noise() {
        byte[] bytes = new byte[COMMAND_BYTES];
        new Random(1).nextBytes(bytes);
        return Bytes.wrap(bytes);
    }

    /// @return the number of bytes that passed through the `cable` proxy until the follower had applied the
    ///     command
    private long carried(Cable cable, Member proposer, Bytes command) {
        long before = cable.carriedBytes();
        long index = cluster.ended("the proposal", cluster.log(proposer).propose(command))
                .join();
        cluster.await(
                "the follower has applied the command",
                () -> cluster.state(follower).appliedIndex() >= index);
        // This entry arrives after any retransmission of the command, so retransmissions are included in the
        // count.
        cluster.proposeToAll("after " + index);
        assertThat(cluster.state(follower).tape())
                .isEqualTo(cluster.state(leader).tape());
        return cable.carriedBytes() - before;
    }

    @Test
    void raftLogEntryIsSentOnlyOnceOverASlowLink() {
        cableTo(follower).limit(BYTES_PER_SECOND);

        assertThat(carried(cableTo(follower), leader, noise())).isLessThan(COMMAND_BYTES * 3L / 2);
    }

    @Test
    void proposalDoesNotTimeOutOnASlowLink() {
        cableTo(leader).limit(BYTES_PER_SECOND);

        assertThat(carried(cableTo(leader), follower, noise())).isLessThan(COMMAND_BYTES * 3L / 2);
    }

    @Test
    void textIsCompressedInBothDirectionsAndStoredUnchanged() {
        makeFar(leader, follower);
        makeFar(follower, leader);
        Bytes text = Bytes.utf8("a line of a log\n".repeat(COMMAND_BYTES / 16));

        assertThat(carried(cableTo(leader), follower, text)).isLessThan(COMMAND_BYTES / 4);
        assertThat(carried(cableTo(follower), leader, text)).isLessThan(COMMAND_BYTES / 4);
    }

    @Test
    void highLatencyFollowerUsesALongerElectionTimeout() {
        makeFar(follower, leader);
        cluster.await("the election timeout begins later", () -> leaderSilentMillis() < -1000);

        cluster.port(follower).lines().to(leader.node()).measured(Duration.ZERO);
        cluster.await("the election timeout begins with the last message again", () -> leaderSilentMillis() >= 0);
    }

    /// Returns the time that Ratis compares with the follower's election timeout.
    private long leaderSilentMillis() {
        return roleOf(follower).getFollowerInfo().getLeaderInfo().getLastRpcElapsedTimeMs();
    }

    /// Ratis lets no leader step down within an election timeout after the time at which its role began.
    @Test
    void leaderWaitsLongerForAHighLatencyMajority() {
        cluster.founders().stream().filter(one -> !one.equals(leader)).forEach(one -> makeFar(leader, one));

        cluster.await("the leader's timeout begins later", () -> roleOf(leader).getRoleElapsedTimeMs() < 0);
    }

    private RoleInfoProto roleOf(Member member) {
        return ((RatisConsensus) cluster.log(member)).division.getInfo().getRoleInfoProto();
    }

    private void makeFar(Member from, Member to) {
        cluster.port(to).serve(PeerCalls.GREETING, (_, _, request) -> request);
        cluster.port(from).lines().to(to.node()).measured(Duration.ofMillis(30));
        Bytes _ = cluster.port(from)
                .carry(to, PeerCalls.GREETING, Bytes.EMPTY, Duration.ofSeconds(30))
                .join();
    }
}
