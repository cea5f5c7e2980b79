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

/// The network fails without a word and comes back. Connections from before and from meanwhile stay dead.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class NetworkFailureIT {
    /// A connection of the log, and questions to a peer that were lost one after the other.
    private static final int MANY = 4;

    @TempDir
    private Path directory;

    private RatisCluster cluster;
    private List<Cable> cables;

    @BeforeEach
    void startAll() throws IOException {
        cluster = new RatisCluster(directory, 1000);
        cables = cluster.layCables();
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
                "it was tried again and again", () -> some.stream().allMatch(cable -> cable.lostConnections() >= MANY));
        some.forEach(Cable::repair);
    }

    @Test
    void nodesThatWereAllCutOffFromEachOtherGoOn() {
        cut(cables);
        for (Member member : cluster.founders()) {
            cluster.proposeUntilCommitted(member, Bytes.utf8("after"));
        }
    }

    @Test
    void nodeThatWasCutOffGetsWhatItLacks() {
        // A leader needs nobody's way to it: it calls the others.
        int number = cluster.log(cluster.founders().getLast()).status().role() == RaftRole.LEADER ? 0 : 2;
        Member away = cluster.founders().get(number);
        cut(List.of(cables.get(number)));
        cluster.proposeUntilCommitted(cluster.founders().get(1), Bytes.utf8("after"));
        cluster.await("the entry", () -> cluster.state(away).commands().contains("after"));
    }
}
