package dev.lockstep.cluster.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.periodic.Futures;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.consensus.transport.Gate;
import dev.lockstep.cluster.consensus.transport.MemberUri;
import dev.lockstep.cluster.consensus.transport.PeerBuild;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.consensus.transport.PeerTls;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.consensus.transport.RefusalLog;
import dev.lockstep.cluster.members.GeneratedKeys;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcSslContexts;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/// Tests which callers can reach the log of a real server, and which warnings are logged about refused callers.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class GateIT {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    @TempDir
    private Path home;

    private final ListAppender<ILoggingEvent> told = new ListAppender<>();
    private final Logger log = (Logger) LoggerFactory.getLogger(RefusalLog.class);

    @BeforeEach
    void listen() {
        told.start();
        log.addAppender(told);
    }

    @AfterEach
    void forget() {
        log.detachAppender(told);
    }

    private List<String> told() {
        // The appender holds this lock while it adds an event.
        synchronized (told) {
            return told.list.stream()
                    .map(event -> String.valueOf(event.getKeyValuePairs()))
                    .toList();
        }
    }

    /// Two real nodes are not a majority of five, even if one of them also answers at the address of a third
    /// node.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneNodeCannotCountTwiceTowardsTheMajority(boolean hasKeys) throws IOException {
        List<NodeKey> keys = hasKeys ? GeneratedKeys.in(home, 5) : List.of();
        try (RatisCluster cluster = new RatisCluster(home, keys)) {
            Member first = cluster.founders().get(0);
            cluster.start(first);
            cluster.start(cluster.founders().get(1));
            String reason = hasKeys ? "answers at the address of" : "the message is for node3@";
            cluster.await(
                    "the call to the third node was refused",
                    () -> told().toString().contains(reason));
            assertThat(cluster.ended("a proposal", cluster.log(first).propose(Bytes.utf8("of two"))))
                    .isCompletedExceptionally();
            assertThat(cluster.log(first).status().role()).isNotEqualTo(ConsensusStatus.RaftRole.LEADER);
            assertThat(cluster.state(first).commands()).isEmpty();
            // A real third node completes the majority.
            cluster.start(cluster.founders().get(3));
            cluster.await("there is a leader", () -> cluster.log(first).status().hasQuorum());
        }
    }

    /// A real member is also refused if it sends a message under the name of another member.
    @Test
    void raftMessagesFromNonMembersAndImpostorsAreRefused() throws Exception {
        List<NodeKey> keys = GeneratedKeys.in(home, 6);
        try (RatisCluster cluster = new RatisCluster(home, keys)) {
            Member here = cluster.founders().get(0);
            Member fourth = cluster.founders().get(3);
            Member fifth = cluster.founders().get(4);
            cluster.start(here);
            Gate gate = new Gate(fifth, PeerBuild.own(fifth.node()), true);
            SslContext withKey = GrpcUtil.buildSslContextForClient(PeerTls.of(keys.get(4), gate));
            try (RaftConnection connection = new RaftConnection(here, withKey)) {
                assertThat(connection.refusal(cluster, fifth, here)).isEmpty();
                assertThat(connection.refusal(cluster, fourth, here)).contains("claims to be node4@");
                assertThat(connection.refusal(cluster, fifth, fourth)).contains("the message is for node4@");
                cluster.port(here).trust(store -> !store.equals(fifth.store()));
                assertThat(connection.refusal(cluster, fifth, here)).contains(fifth.store() + " is that of no member");
            }
            cluster.await(
                    "all three refusals were logged",
                    () -> told().stream()
                                    .filter(line -> line.contains("with key " + fifth.store()))
                                    .count()
                            == 3);
            SslContext withoutKey = GrpcSslContexts.forClient()
                    .trustManager(InsecureTrustManagerFactory.INSTANCE)
                    .build();
            try (RaftConnection connection = new RaftConnection(here, withoutKey)) {
                assertThat(connection.refusal(cluster, fifth, here)).startsWith("UNAVAILABLE");
            }
            try (RaftConnection connection = new RaftConnection(here, null)) {
                assertThat(connection.refusal(cluster, fifth, here)).startsWith("UNAVAILABLE");
            }
        }
    }

    @Test
    void nonMemberMayCallOnlyTheRpcsForJoiningTheCluster() throws Exception {
        List<NodeKey> keys = GeneratedKeys.in(home, 6);
        try (RatisCluster cluster = new RatisCluster(home, keys)) {
            Member here = cluster.founders().get(0);
            cluster.start(here);
            Member stranger = new Member(new NodeId("stranger"), keys.get(5).store(), here.address());
            try (PeerPort port = new PeerPort(stranger, keys.get(5), new AddressBook())) {
                assertThatThrownBy(() -> call(port, here, "cluster.members"))
                        .hasMessageContaining(stranger.store() + " is that of no member")
                        .extracting(ErrorCode::of)
                        .isEqualTo(ErrorCode.NOT_A_MEMBER);
                assertThatThrownBy(() -> call(port, here, "join.plan")).hasMessageContaining("not ready for join.plan");
            }
        }
    }

    private static Bytes call(PeerPort port, Member to, String method) throws IOException, InterruptedException {
        return Futures.await(port.call(Target.of(to), method, Bytes.EMPTY, PATIENCE), PATIENCE);
    }

    /// A connection to the Raft service of a server.
    private static final class RaftConnection implements AutoCloseable {
        private final ManagedChannel channel;

        /// @param tls the TLS context, or null for an unencrypted connection
        private RaftConnection(Member to, @Nullable SslContext tls) {
            NettyChannelBuilder builder = NettyChannelBuilder.forTarget(MemberUri.of(Target.of(to)));
            channel = (tls == null ? builder.usePlaintext() : builder.sslContext(tls)).build();
        }

        /// Sends a vote request.
        ///
        /// @return the reason for the refusal, or an empty string if the request is answered
        private String refusal(RatisCluster cluster, Member sender, Member receiver) {
            RaftRpcRequestProto.Builder head = RaftRpcRequestProto.newBuilder()
                    .setRequestorId(RaftMembers.peerId(sender).toByteString())
                    .setReplyId(RaftMembers.peerId(receiver).toByteString())
                    .setRaftGroupId(
                            RaftGroupIdProto.newBuilder().setId(cluster.group().toByteString()));
            try {
                var _ = RaftServerProtocolServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(PATIENCE)
                        .requestVote(RequestVoteRequestProto.newBuilder()
                                .setServerRequest(head)
                                .setPreVote(true)
                                .build());
                return "";
            } catch (StatusRuntimeException refused) {
                return refused.getStatus().getCode() + " " + refused.getStatus().getDescription();
            }
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
