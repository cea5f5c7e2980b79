package dev.lockstep.cluster.consensus.ratis.faults;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.consensus.ratis.faults.FaultyNetwork.Fate;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.HandlerRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerMethodDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;
import org.jspecify.annotations.Nullable;

/// A gRPC proxy at the address of one member. It treats each request and each answer as the [FaultyNetwork]
/// decides, and shows the Raft messages to the oracle. All calls of all relays run on one event loop.
final class Relay implements AutoCloseable {
    private static final Metadata.Key<String> BUILD =
            Metadata.Key.of("lockstep-build", Metadata.ASCII_STRING_MARSHALLER);
    private static final String APPEND = "appendEntries";

    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return message.readAllBytes();
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        }
    };

    private final NodeId node;
    private final Surroundings around;
    private final EventLoop loop;
    private final ManagedChannel channel;
    private final Server server;

    /// @param listen the address on which the member really listens
    Relay(Member member, Address listen, Surroundings around) throws IOException {
        this.node = member.node();
        this.around = around;
        this.loop = around.loop();
        this.channel = NettyChannelBuilder.forAddress(new InetSocketAddress(listen.host(), listen.port()))
                .eventLoopGroup(loop)
                .channelType(NioSocketChannel.class)
                .executor(loop)
                .usePlaintext()
                .build();
        this.server = NettyServerBuilder.forAddress(new InetSocketAddress(
                        member.address().host(), member.address().port()))
                .bossEventLoopGroup(loop)
                .workerEventLoopGroup(loop)
                .channelType(NioServerSocketChannel.class)
                .executor(loop)
                .fallbackHandlerRegistry(new AnyMethod())
                .build()
                .start();
    }

    @Override
    public void close() {
        server.shutdownNow();
        channel.shutdownNow();
    }

    private final class AnyMethod extends HandlerRegistry {
        @Override
        public ServerMethodDefinition<?, ?> lookupMethod(String name, @Nullable String authority) {
            MethodDescriptor<byte[], byte[]> method = MethodDescriptor.newBuilder(BYTES, BYTES)
                    .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                    .setFullMethodName(name)
                    .build();
            return ServerMethodDefinition.create(method, RelayedCall::new);
        }
    }

    /// One direction of a call. Its messages stay in order, as they do in TCP.
    private final class Direction {
        private final Queue<Runnable> waiting = new ArrayDeque<>();
        private long lastNanos = System.nanoTime();

        private void after(Duration delay, Runnable delivery) {
            long now = System.nanoTime();
            if (delay.isZero() && waiting.isEmpty()) {
                delivery.run();
                return;
            }
            lastNanos = Math.max(lastNanos, now + delay.toNanos());
            waiting.add(delivery);
            var _ = loop.schedule(() -> waiting.remove().run(), lastNanos - now, TimeUnit.NANOSECONDS);
        }
    }

    /// An entry that a request carries last, and the term of the leader that has sent it.
    private record Offered(TermIndex entry, long leaderTerm) {}

    private final class RelayedCall extends ServerCall.Listener<byte[]> {
        private final ServerCall<byte[], byte[]> caller;
        private final Metadata headers;
        private final String method;
        private final ClientCall<byte[], byte[]> called;
        private final Direction requests = new Direction();
        private final Direction answers = new Direction();
        private final Map<Long, Offered> offered = new HashMap<>();
        private NodeId sender = node;
        private boolean isBroken;
        private boolean isClosed;

        private RelayedCall(ServerCall<byte[], byte[]> caller, Metadata headers) {
            this.caller = caller;
            this.headers = headers;
            this.method = Objects.requireNonNull(caller.getMethodDescriptor().getBareMethodName());
            this.called = open(
                    this::answer,
                    (status, trailers) -> answers.after(Duration.ZERO, () -> {
                        if (!isBroken) {
                            close(status, trailers);
                        }
                    }));
            caller.sendHeaders(new Metadata());
            caller.request(Integer.MAX_VALUE);
        }

        private ClientCall<byte[], byte[]> open(Consumer<byte[]> onAnswer, BiConsumer<Status, Metadata> onClose) {
            ClientCall<byte[], byte[]> call = channel.newCall(caller.getMethodDescriptor(), CallOptions.DEFAULT);
            Metadata copy = new Metadata();
            copy.merge(headers);
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onMessage(byte[] answer) {
                            onAnswer.accept(answer);
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            onClose.accept(status, trailers);
                        }
                    },
                    copy);
            call.request(Integer.MAX_VALUE);
            return call;
        }

        @Override
        public void onMessage(byte[] request) {
            String build = headers.get(BUILD);
            boolean isRaft = build == null;
            sender = build == null ? inspect(request) : new NodeId(build.split(" ", -1)[2]);
            Fate fate = around.network().fate(sender, node);
            deliver(fate, requests, () -> called.sendMessage(request));
            // Ratis resends its messages on new connections. Lockstep's own calls are never repeated.
            if (isRaft && !isBroken) {
                for (Duration delay : fate.repeats()) {
                    var _ = loop.schedule(() -> repeat(request), delay.toNanos(), TimeUnit.NANOSECONDS);
                }
            }
        }

        private void repeat(byte[] request) {
            around.tally().count(Tally.Event.REPEATED_MESSAGES);
            ClientCall<byte[], byte[]> again = open(method.equals(APPEND) ? this::answer : _ -> {}, (_, _) -> {});
            again.sendMessage(request);
            again.halfClose();
        }

        /// Shows a Raft request to the oracle, and returns its sender.
        private NodeId inspect(byte[] request) {
            try {
                return switch (method) {
                    case APPEND -> inspect(AppendEntriesRequestProto.parseFrom(request));
                    case "installSnapshot" -> inspect(InstallSnapshotRequestProto.parseFrom(request));
                    case "requestVote" ->
                        sender(RequestVoteRequestProto.parseFrom(request).getServerRequest());
                    case "startLeaderElection" ->
                        sender(StartLeaderElectionRequestProto.parseFrom(request)
                                .getServerRequest());
                    default -> sender(ReadIndexRequestProto.parseFrom(request).getServerRequest());
                };
            } catch (IOException malformed) {
                throw new UncheckedIOException(malformed);
            }
        }

        private NodeId inspect(AppendEntriesRequestProto request) {
            NodeId leader = sender(request.getServerRequest());
            around.oracle().leads(leader, request.getLeaderTerm());
            if (request.getEntriesCount() > 0) {
                TermIndex last = TermIndex.valueOf(request.getEntriesList().getLast());
                offered.put(request.getServerRequest().getCallId(), new Offered(last, request.getLeaderTerm()));
            }
            return leader;
        }

        private NodeId inspect(InstallSnapshotRequestProto part) {
            NodeId leader = sender(part.getServerRequest());
            around.oracle().leads(leader, part.getLeaderTerm());
            if (part.getSnapshotChunk().getDone()) {
                around.tally().count(Tally.Event.SNAPSHOTS_SENT);
            }
            return leader;
        }

        private static NodeId sender(RaftRpcRequestProto request) {
            return RaftMembers.node(RaftPeerId.valueOf(request.getRequestorId()));
        }

        private void answer(byte[] answer) {
            if (method.equals(APPEND)) {
                checkAcknowledgement(answer);
            }
            deliver(around.network().fate(node, sender), answers, () -> {
                if (!isClosed) {
                    caller.sendMessage(answer);
                }
            });
        }

        private void checkAcknowledgement(byte[] answer) {
            try {
                AppendEntriesReplyProto reply = AppendEntriesReplyProto.parseFrom(answer);
                Offered request = offered.get(reply.getServerReply().getCallId());
                if (request != null && reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS) {
                    around.oracle().stored(node, request.entry(), request.leaderTerm());
                }
            } catch (IOException malformed) {
                throw new UncheckedIOException(malformed);
            }
        }

        /// Only a stream of log entries continues after a lost message. Any other call fails, as it would with a
        /// broken connection.
        private void deliver(Fate fate, Direction direction, Runnable delivery) {
            if (!isBroken && !fate.isLost() && !fate.isCut()) {
                direction.after(fate.delay(), delivery);
                return;
            }
            around.tally().count(Tally.Event.DROPPED_MESSAGES);
            if (!isBroken && (fate.isCut() || !method.equals(APPEND))) {
                isBroken = true;
                answers.after(fate.delay(), () -> close(Status.UNAVAILABLE, new Metadata()));
                onCancel();
            }
        }

        private void close(Status status, Metadata trailers) {
            if (!isClosed) {
                isClosed = true;
                caller.close(status, trailers);
            }
        }

        @Override
        public void onHalfClose() {
            if (!isBroken) {
                requests.after(Duration.ZERO, called::halfClose);
            }
        }

        /// Requests that are still on their way arrive although the caller has given up.
        @Override
        public void onCancel() {
            requests.after(Duration.ZERO, () -> called.cancel("the connection has ended", null));
        }
    }
}
