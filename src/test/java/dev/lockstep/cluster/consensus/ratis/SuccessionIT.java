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

/// Nobody would notice within the time of these tests that heartbeats are missing.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class SuccessionIT {
    @TempDir
    private Path directory;

    @Test
    void aProposalThatFindsTheLeadersProcessEndedBringsTheNextLeader() throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            cluster.beSilentFor(Duration.ofMinutes(10));
            cluster.startUntilOneLeads();
            // Only a node whose log is as long as the other's can be elected.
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
