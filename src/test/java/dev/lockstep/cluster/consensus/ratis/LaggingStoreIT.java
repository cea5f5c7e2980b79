package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.cluster.consensus.ratis.storage.LostEntries;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/// Tests a node that returns after being offline, while the leader does not know yet where that node's log ends.
@Timeout(120)
final class LaggingStoreIT {
    private static final int MISSED = 30;

    @TempDir
    private Path home;

    /// The returning node asks the leader whether the node has lost acknowledged entries. In this test, the
    /// leader answers so late that the missing entries arrive first.
    @Test
    void laggingNodeIsNotMistakenForARestoredBackup() throws IOException {
        ListAppender<ILoggingEvent> warnings = new ListAppender<>();
        warnings.start();
        List<Logger> logs = List.of((Logger) LoggerFactory.getLogger(ConfirmedEntries.class), (Logger)
                LoggerFactory.getLogger(LostEntries.class));
        logs.forEach(log -> log.addAppender(warnings));
        try (RatisCluster cluster = new RatisCluster(home, 1000)) {
            for (Member founder : cluster.founders()) {
                cluster.start(founder);
            }
            cluster.proposeToAll("first");
            Member leader = cluster.leader();
            List<Member> others = cluster.founders().stream()
                    .filter(member -> !member.equals(leader))
                    .toList();
            Member next = others.get(0);
            Member lagging = others.get(1);
            cluster.stop(lagging);
            for (int i = 0; i < MISSED; i++) {
                cluster.proposeUntilCommitted(next, Bytes.utf8("missed " + i));
            }
            cluster.stop(leader);
            RatisConsensus log = (RatisConsensus) cluster.log(next);
            cluster.port(next).serve(PeerPort.LOG_CALLS, (_, method, request) -> {
                if (method.equals(ConfirmedEntries.LOG_END)) {
                    cluster.await(
                            "the lagging node has all entries",
                            () -> cluster.state(lagging).commands().contains("later"));
                }
                return log.serve(method, request);
            });

            cluster.start(lagging);
            cluster.proposeUntilCommitted(next, Bytes.utf8("later"));
            cluster.start(leader);
            cluster.proposeToAll("last");
        } finally {
            logs.forEach(log -> log.detachAppender(warnings));
        }
        assertThat(warnings.list).isEmpty();
    }
}
