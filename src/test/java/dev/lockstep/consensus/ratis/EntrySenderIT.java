package dev.lockstep.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.model.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// There is a heartbeat every five seconds: with these alone the test would take longer than it may.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class EntrySenderIT {
    private static final int PROPOSALS = 40;

    @TempDir
    private Path directory;

    private final Queue<AppendEntriesRequestProto> sent = new ConcurrentLinkedQueue<>();

    @AfterEach
    void listenNoMore() {
        CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
    }

    @Test
    void followerGetsOneMessageForAnEntryAndOneForItsCommit() throws IOException {
        try (RatisCluster cluster = new RatisCluster(directory, 1000)) {
            cluster.beSilentFor(Duration.ofSeconds(10));
            for (Member member : cluster.founders()) {
                cluster.start(member);
            }
            cluster.proposeToAll("first");
            listen(cluster);
            for (int number = 0; number < PROPOSALS; number++) {
                cluster.proposeToAll("proposal " + number);
            }
            for (Member member : cluster.founders()) {
                List<AppendEntriesRequestProto> received = sent.stream()
                        .filter(message -> message.getServerRequest()
                                .getReplyId()
                                .equals(RaftMembers.peerId(member).toByteString()))
                        .toList();
                // Besides a heartbeat now and then.
                assertThat(received.size()).isLessThan(2 * PROPOSALS + PROPOSALS / 2);
            }
        }
    }

    private void listen(RatisCluster cluster) {
        CodeInjectionForTesting.put(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (_, _, arguments) -> {
            boolean isHere = arguments[0] instanceof AppendEntriesRequestProto message
                    && message.getServerRequest()
                            .getRaftGroupId()
                            .getId()
                            .equals(cluster.group().toByteString());
            if (isHere) {
                sent.add((AppendEntriesRequestProto) arguments[0]);
            }
            return isHere;
        });
    }
}
