package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ConsensusStatus.RaftRole;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tests recovery after the network silently drops all traffic. Connections that were opened before or during the
/// outage stay dead.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class NetworkFailureIT {
    /// The number of connection attempts that must be lost before the network is repaired. This is enough for one
    /// Raft connection and several consecutive probes of the peer.
    private static final int MANY = 4;

    @TempDir
    private Path directory;

    private RatisCluster cluster;
    private List<Cable> cables;

    @BeforeEach
    void startAll() throws IOException {
        cluster = new RatisCluster(directory, 1000);
        cables = cluster.routeThroughCables();
        for (Member member : cluster.founders()) {
            cluster.start(member);
        }
        cluster.proposeUntilCommitted(cluster.founders().getFirst(), Bytes.utf8("before"));
    }

    @AfterEach
    void stopAll() throws IOException {
        cluster.close();
    }

    private void cut(List<Cable> some) {
        some.forEach(Cable::cut);
        cluster.await(
                "several connection attempts" + " were lost",
                () -> some.stream().allMatch(cable -> cable.lostConnections() >= MANY));
        some.forEach(Cable::repair);
    }

    @Test
    void clusterRecoversAfterAllNodesWerePartitioned() {
        cut(cables);
        for (Member member : cluster.founders()) {
            cluster.proposeUntilCommitted(member, Bytes.utf8("after"));
        }
    }

    @Test
    void partitionedNodeCatchesUpAfterReconnecting() {
        // The test cuts off a follower, because the cable blocks only incoming connections, and a leader needs
        // only outgoing connections.
        int number = cluster.log(cluster.founders().getLast()).status().role() == RaftRole.LEADER ? 0 : 2;
        Member away = cluster.founders().get(number);
        cut(List.of(cables.get(number)));
        cluster.proposeUntilCommitted(cluster.founders().get(1), Bytes.utf8("after"));
        cluster.await(
                "the reconnected node has the entry",
                () -> cluster.state(away).commands().contains("after"));
    }
}
