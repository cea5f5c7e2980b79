package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests early elections. The election timeout is so long that missing heartbeats cannot trigger an election
/// during these tests.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class EarlyElectionIT {
    @TempDir
    private Path directory;

    @Test
    void proposalTriggersAnElectionIfTheLeaderProcessHasExited() throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            cluster.setElectionTimeout(Duration.ofMinutes(10));
            cluster.startUntilOneLeads();
            // All nodes need this entry, because only a node with an up-to-date log can be elected.
            cluster.proposeToAll("first");

            List<Member> others = cluster.founders().stream()
                    .filter(member -> cluster.log(member).status().role() != RaftRole.LEADER)
                    .toList();
            cluster.stop(cluster.founders().stream()
                    .filter(member -> !others.contains(member))
                    .findFirst()
                    .orElseThrow());

            cluster.proposeUntilCommitted(others.getFirst(), Bytes.utf8("goes on"));

            assertThat(others).anyMatch(member -> cluster.log(member).status().role() == RaftRole.LEADER);
        }
    }
}
