package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.cluster.consensus.ConsensusContractTest;
import dev.lockstep.cluster.consensus.LogCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Execution(ExecutionMode.CONCURRENT) // The tests mostly wait, so they can run in parallel.
@Timeout(value = 4, unit = TimeUnit.MINUTES)
final class RatisConsensusIT extends ConsensusContractTest {
    @Override
    protected LogCluster open(Path home) throws IOException {
        RatisCluster cluster = new RatisCluster(home, SNAPSHOT_TRIGGER_ENTRIES);
        cluster.setElectionTimeout(RatisCluster.STABLE_LEADER);
        return cluster;
    }
}
