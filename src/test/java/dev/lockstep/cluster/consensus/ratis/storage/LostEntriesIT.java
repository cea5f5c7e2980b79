package dev.lockstep.cluster.consensus.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests a node that has lost the last log entries that it had acknowledged.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class LostEntriesIT {
    private static final TermIndex LOST = TermIndex.valueOf(30, 50);

    @TempDir
    private Path home;

    private final AtomicLong nanos = new AtomicLong();
    private final LostEntries lost = new LostEntries(nanos::get);
    private RatisCluster cluster;
    private Member older;
    private Member behind;
    private RaftServer.Division division;

    /// After this setup, only the node `older` can become the leader, because the node `behind` has a shorter log
    /// and the third node is down.
    @BeforeEach
    void start() throws IOException {
        cluster = new RatisCluster(home, 1000);
        for (Member founder : cluster.founders()) {
            cluster.start(founder);
        }
        cluster.proposeToAll("first");
        older = cluster.founders().get(0);
        behind = cluster.founders().get(1);
        cluster.stop(behind);
        cluster.proposeUntilCommitted(older, Bytes.utf8("second"));
        cluster.stop(cluster.founders().get(2));
        division = ((RatisConsensus) cluster.log(older)).division;
        lost.add(LOST);
        lost.holdBack(division);
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    @Test
    void restoredNodeRejectsCandidatesThatLackRaftLogEntriesItOnceAcknowledged() {
        assertThatThrownBy(() -> lost.requireIn(TermIndex.valueOf(30, 49), division))
                .hasMessageContaining("restored to an older state");
        assertThatCode(() -> lost.requireIn(LOST, division)).doesNotThrowAnyException();
        assertThatCode(() -> lost.requireIn(TermIndex.valueOf(31, 20), division))
                .doesNotThrowAnyException();
    }

    @Test
    void nodeStopsWaitingForItsLostRaftLogEntriesAfterATimeout() throws IOException {
        cluster.await("the node is a candidate", () -> role() == RaftRole.CANDIDATE);
        cluster.start(behind);
        lost.settle(division);
        assertThat(role()).isEqualTo(RaftRole.CANDIDATE);
        nanos.addAndGet(LostEntries.GONE.toNanos() + 1);

        lost.settle(division);

        cluster.proposeUntilCommitted(older, Bytes.utf8("third"));
        assertThat(role()).isEqualTo(RaftRole.LEADER);
        assertThatCode(() -> lost.requireIn(TermIndex.valueOf(1, 1), division)).doesNotThrowAnyException();
    }

    private RaftRole role() {
        return cluster.log(older).status().role();
    }
}
