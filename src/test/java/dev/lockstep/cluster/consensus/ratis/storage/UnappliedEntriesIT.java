package dev.lockstep.cluster.consensus.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.TapeState;
import dev.lockstep.cluster.consensus.ratis.RatisCluster;
import dev.lockstep.cluster.consensus.ratis.RatisConsensus;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a slow follower keeps its unapplied log entries only on disk, not in memory.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class UnappliedEntriesIT {
    private static final int ENTRIES = 100;
    private static final Bytes COMMAND = Bytes.utf8("one more");

    @TempDir
    private Path directory;

    @Test
    void unappliedRaftLogEntriesDoNotAccumulateInMemory() throws Exception {
        try (RatisCluster cluster = new RatisCluster(directory, 100_000)) {
            for (Member member : cluster.founders()) {
                cluster.start(member);
            }
            Member one = cluster.founders().getFirst();
            cluster.proposeUntilCommitted(one, COMMAND);
            Member slow = cluster.founders().stream()
                    .filter(member -> !member.equals(one)
                            && cluster.log(member).status().role() != ConsensusStatus.RaftRole.LEADER)
                    .findFirst()
                    .orElseThrow();
            RaftServer.Division division = ((RatisConsensus) cluster.log(slow)).division;
            TapeState state = cluster.state(slow);
            synchronized (state) {
                for (int i = 0; i < ENTRIES; i++) {
                    cluster.proposeUntilCommitted(one, COMMAND);
                }
                cluster.await(
                        "the slow follower has all entries in its log",
                        () -> division.getRaftLog().getFlushIndex() >= ENTRIES);
                // The test has to wait, because entries are dropped from memory shortly after they are flushed to
                // disk.
                cluster.await(
                        "few entries are in memory", () -> inMemory(division).size() < ENTRIES / 5);
            }
            cluster.await("all entries are applied", () -> state.appliedIndex() >= ENTRIES);
            assertThat(state.failures()).isEmpty();
        }
    }

    private static Map<?, ?> inMemory(RaftServer.Division division) throws ReflectiveOperationException {
        Method contexts = division.getClass().getDeclaredMethod("getTransactionContextMapForTesting");
        contexts.setAccessible(true);
        return (Map<?, ?>) contexts.invoke(division);
    }
}
