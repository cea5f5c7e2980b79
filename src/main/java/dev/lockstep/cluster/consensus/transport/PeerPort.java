package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.consensus.AddressBook;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.consensus.PeerCalls.Refused;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import dev.lockstep.cluster.link.NetworkLink;
import dev.lockstep.cluster.link.NetworkLinks;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallExecutorSupplier;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;
import org.jspecify.annotations.Nullable;

/// The port on which a node answers its peers. Until the Ratis server starts, this class listens on the port
/// itself. The Ratis server then takes over the port, and also answers the calls of this class. Thread-safe.
public final class PeerPort implements PeerCalls {
    /// The name prefix of the calls that the Raft log implementation makes to other nodes.
    public static final String LOG_CALLS = "raft.";

    private static final int FRAME_BYTES_MAX = MESSAGE_BYTES_MAX + 1024;
    static final String SERVICE = "lockstep.Peer";
    /// The name prefix of the calls that nodes may make before they are members.
    public static final String OPEN = "join.";
    private static final MethodDescriptor<Frame, Frame> CALL = method("Call");
    /// Like [#CALL], but the request and the answer are encoded with [Compression].
    private static final MethodDescriptor<Frame, Frame> COMPRESSED_CALL = method("CompressedCall");

    /// The gRPC logger. Its level is raised, so that gRPC does not print a startup message to standard error. The
    /// logger is held in a field, because an unreferenced logger may be garbage-collected and lose its level.
    private static final Logger GRPC = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

    static {
        GRPC.setLevel(Level.WARNING);
    }

    private final Address address;
    private final Gate gate;
    private final AddressBook book;

    /// Caches the parsed form of each Ratis peer, by its id and address. Every message is checked against them.
    private final Map<String, Member> parsed = new ConcurrentHashMap<>();

    private final @Nullable GrpcTlsConfig tls;
    private final PeerStreams streams;
    private final ExecutorService answering = Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual().name("peer-call-", 0).factory());
    private final NetworkLinks links;
    private final SentBytes sent = new SentBytes();
    private final Map<String, PeerChannel> channels = new ConcurrentHashMap<>();
    private final Map<String, Service> services = new ConcurrentSkipListMap<>(Comparator.reverseOrder());
    private @Nullable Server server;

    /// @param listen the address to listen on, whose port must not be 0
    /// @param key the key that proves the identity of this node, or null in a cluster without keys, which runs on
    ///     a single machine
    /// @param book the addresses of the members that have a key
    public PeerPort(Member self, Address listen, @Nullable NodeKey key, AddressBook book, NetworkLinks links) {
        this(self, listen, PeerBuild.own(self.node()), key, book, links);
    }

    /// Creates a port that listens on the address of `self` and treats all peers as low-latency.
    public PeerPort(Member self, @Nullable NodeKey key, AddressBook book) {
        this(self, self.address(), key, book, new NetworkLinks(System::nanoTime));
    }

    PeerPort(
            Member self, Address listen, PeerBuild build, @Nullable NodeKey key, AddressBook book, NetworkLinks links) {
        this.address = listen;
        this.links = links;
        this.book = book;
        this.gate = new Gate(self, build, key != null);
        this.tls = key == null ? null : PeerTls.of(key, gate);
        this.streams = new PeerStreams(gate, book, key == null ? null : new StreamEngines(key, gate), sent::add);
        if (key == null) {
            ListenerCheck.register();
        } else {
            MemberUri.resolveBy(book);
        }
    }

    private static MethodDescriptor<Frame, Frame> method(String name) {
        return MethodDescriptor.<Frame, Frame>newBuilder()
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(SERVICE + "/" + name)
                .setRequestMarshaller(Frame.MARSHALLER)
                .setResponseMarshaller(Frame.MARSHALLER)
                .build();
    }

    public Address address() {
        return address;
    }

    public long sentBytes() {
        return sent.total();
    }

    public NetworkLinks lines() {
        return links;
    }

    /// Sets the predicate that decides which nodes may call this node. The predicate receives the id of the
    /// caller's state directory. Until this method is called, only calls whose names begin with [#OPEN] are
    /// answered.
    public void trust(Predicate<StoreId> members) {
        gate.trust(members);
    }

    /// Returns a human-readable message for each member that has called this node with an incompatible version.
    public List<String> misfits() {
        return gate.misfits();
    }

    /// Returns the member for a Ratis peer, with its latest known address.
    public Member whereNow(RaftPeer peer) {
        Member member = parsed.computeIfAbsent(peer.getId() + " " + peer.getAddress(), _ -> RaftMembers.member(peer));
        return book.address(member.store())
                .map(now -> new Member(member.node(), member.store(), now))
                .orElse(member);
    }

    /// Returns a counter that increases whenever a result of [#whereNow] changes.
    public long addressChanges() {
        return book.changes();
    }

    public @Nullable GrpcTlsConfig tls() {
        return tls;
    }

    public PeerStreams streams() {
        return streams;
    }

    /// Registers `service` for the methods whose names begin with `prefix`. The longest matching prefix wins.
    public void serve(String prefix, Service service) {
        services.put(prefix, service);
    }

    /// Starts listening on the port. This class keeps listening until the Ratis server takes over the port.
    ///
    /// @throws IOException if the port is in use; the message names the address
    public synchronized void listen() throws IOException {
        try {
            NettyServerBuilder builder = NettyServerBuilder.forAddress(
                            new InetSocketAddress(address.host(), address.port()))
                    .maxInboundMessageSize(FRAME_BYTES_MAX);
            if (tls != null) {
                builder.sslContext(GrpcUtil.buildSslContextForServer(tls));
            }
            server = serveOn(builder).build().start();
        } catch (IOException refused) {
            throw new IOException("cannot listen on " + address + ": " + Causes.text(refused), refused);
        }
    }

    /// Stops listening, so that the Ratis server can take over the port.
    public synchronized void handOver() {
        Server listening = server;
        server = null;
        if (listening != null) {
            listening.shutdownNow();
            try {
                listening.awaitTermination(3, TimeUnit.SECONDS);
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Adds the calls and streams of this port to a gRPC server, and puts the [Gate] in front of all services of
    /// that server.
    public NettyServerBuilder serveOn(NettyServerBuilder builder) {
        return streams.shareOn(builder)
                .callExecutor(new HandedOn())
                // Firewalls drop idle connections, and heartbeats do not use the connection for log entries.
                .keepAliveTime(30, TimeUnit.SECONDS)
                // On a slow link, a ping may wait behind a large answer.
                .keepAliveTimeout(10, TimeUnit.MINUTES)
                .flowControlWindow(MESSAGE_BYTES_MAX)
                .intercept(gate)
                .addStreamTracerFactory(sent)
                .addService(ServerServiceDefinition.builder(SERVICE)
                        .addMethod(
                                CALL, ServerCalls.asyncUnaryCall((frame, observer) -> answer(frame, false, observer)))
                        .addMethod(
                                COMPRESSED_CALL,
                                ServerCalls.asyncUnaryCall((frame, observer) -> answer(frame, true, observer)))
                        .build());
    }

    private void answer(Frame frame, boolean isCompressed, StreamObserver<Frame> observer) {
        Caller caller = Gate.caller();
        answering.execute(() -> {
            try {
                if (isCompressed) {
                    // The caller is checked first, so that no bytes from a non-member reach the native
                    // decompressor.
                    gate.requireAllowed(caller, "a compressed call");
                    if (!Compression.isAvailable()) {
                        observer.onError(Status.UNIMPLEMENTED.asRuntimeException());
                        return;
                    }
                }
                Bytes plain = isCompressed ? expanded(frame.joined()) : frame.joined();
                Wire.Call call = Messages.decode(Wire.Call.parser(), plain);
                String method = call.getMethod();
                gate.requireAllowed(caller, method);
                Bytes answer = service(method).serve(caller, method, Messages.copy(call.getRequest()));
                observer.onNext(isCompressed ? compressed(answer) : Frame.of(answer));
                observer.onCompleted();
            } catch (Refused refused) {
                fail(observer, gate.refused(caller, refused));
            } catch (IOException | RuntimeException | Error failed) {
                fail(observer, failed);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                fail(observer, new IOException("the node is stopping", stopping));
            }
        });
    }

    private static void fail(StreamObserver<Frame> observer, Throwable failure) {
        try {
            observer.onError(Status.UNAVAILABLE
                    .withDescription(Causes.message(failure))
                    .asRuntimeException(ErrorTrailer.of(failure)));
        } catch (RejectedExecutionException closed) {
            // The port was closed during the call, and the caller has lost its connection.
        }
    }

    private Service service(String method) throws IOException {
        for (Map.Entry<String, Service> entry : services.entrySet()) {
            if (method.startsWith(entry.getKey())) {
                return entry.getValue();
            }
        }
        throw new IOException("the called node is not ready for " + method);
    }

    @Override
    public CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout) {
        return plainCall(peer, method, Frame.of(request), new PeerChannel.Deadline(timeout, false));
    }

    @Override
    public CompletableFuture<Bytes> carry(Member peer, String method, Bytes request, Duration silenceMax) {
        return carry(peer, method, Frame.of(request), silenceMax);
    }

    public CompletableFuture<Bytes> carry(Member peer, String method, Frame request, Duration silenceMax) {
        CompletableFuture<Bytes> answer = overLink(peer, method, request, silenceMax);
        var _ = answer.whenComplete((_, failure) -> {
            if (failure instanceof Silent && !method.equals(GREETING)) {
                links.callWasLost();
            }
        });
        return answer;
    }

    private CompletableFuture<Bytes> overLink(Member peer, String method, Frame request, Duration silenceMax) {
        Target target = Target.of(peer);
        NetworkLink link = links.to(peer.node());
        PeerChannel channel = channel(target);
        channel.runsOver(link);
        PeerChannel.Deadline deadline = new PeerChannel.Deadline(silenceMax, true);
        // The GREETING call, which members make periodically, is compressed even if the peer did not support
        // compression before. This detects whether the peer has been upgraded.
        if (!link.isFar() || !(link.takesCompressed() || method.equals(GREETING)) || !Compression.isAvailable()) {
            return plainCall(target, method, request, deadline);
        }
        CompletableFuture<Bytes> answer = new CompletableFuture<>();
        var _ = channel.call(
                        peer.address(),
                        COMPRESSED_CALL,
                        compressed(frame(method, request).joined()),
                        deadline,
                        false)
                .whenComplete((compressed, failure) -> {
                    if (failure instanceof PeerChannel.UnknownMethod) {
                        link.setTakesCompressed(false);
                        relay(plainCall(target, method, request, deadline), answer);
                    } else if (failure != null) {
                        answer.completeExceptionally(failure);
                    } else {
                        link.setTakesCompressed(true);
                        expand(compressed, answer);
                    }
                });
        return answer;
    }

    private static Frame compressed(Bytes plain) {
        return Frame.of(Bytes.wrap(Compression.compress(plain.unsafeArray())));
    }

    private static Bytes expanded(Bytes compressed) throws IOException {
        return Bytes.wrap(Compression.expand(compressed.unsafeArray(), FRAME_BYTES_MAX));
    }

    private static void expand(Bytes compressed, CompletableFuture<Bytes> answer) {
        try {
            answer.complete(expanded(compressed));
        } catch (IOException malformed) {
            answer.completeExceptionally(malformed);
        }
    }

    private CompletableFuture<Bytes> plainCall(
            Target peer, String method, Frame request, PeerChannel.Deadline deadline) {
        // The answers to Raft calls are short and need little work, so the network thread delivers them directly.
        boolean isDirect = method.startsWith(LOG_CALLS);
        return channel(peer).call(peer.address(), CALL, frame(method, request), deadline, isDirect);
    }

    /// Completes `to` with the result of `from`. Unlike `thenApply`, this method does not wrap the exception of a
    /// failed future.
    private static void relay(CompletableFuture<Bytes> from, CompletableFuture<Bytes> to) {
        var _ = from.whenComplete((value, failure) -> {
            boolean _ = failure == null ? to.complete(value) : to.completeExceptionally(failure);
        });
    }

    private static Frame frame(String method, Frame request) {
        return request.within(Wire.Call.newBuilder().setMethod(method).build(), Wire.Call.REQUEST_FIELD_NUMBER);
    }

    private PeerChannel channel(Target peer) {
        return channels.computeIfAbsent(MemberUri.of(peer), uri -> {
            NettyChannelBuilder builder = NettyChannelBuilder.forTarget(uri)
                    .channelType(NioSocketChannel.class)
                    .eventLoopGroup(Outgoing.LOOPS)
                    .proxyDetector(_ -> null)
                    .maxInboundMessageSize(FRAME_BYTES_MAX)
                    .flowControlWindow(MESSAGE_BYTES_MAX)
                    .intercept(gate.meantFor(peer));
            if (tls == null) {
                return new PeerChannel(builder.usePlaintext().build(), sent);
            }
            return new PeerChannel(
                    builder.sslContext(GrpcUtil.buildSslContextForClient(tls)).build(), sent);
        });
    }

    @Override
    public void close() {
        handOver();
        channels.values().forEach(PeerChannel::close);
        answering.shutdownNow();
        streams.close();
    }

    /// The threads for the outgoing calls of all nodes in this process, like the shared threads that gRPC uses by
    /// default. They use the JDK's sockets, because Netty's native sockets throw the same exception for a refused
    /// connection as for a blackhole route or a local firewall rule. See [PeerCalls.Ended].
    private static final class Outgoing {
        static final NioEventLoopGroup LOOPS = new NioEventLoopGroup(0, new DefaultThreadFactory("peer-client", true));
    }

    /// Chooses the executor for an incoming call. Lockstep's own calls start on the network thread, because their
    /// handler immediately passes them to another thread. Ratis calls may block, so they use the usual executor.
    private static final class HandedOn implements ServerCallExecutorSupplier {
        @Override
        public <Q, A> @Nullable Executor getExecutor(ServerCall<Q, A> call, Metadata metadata) {
            return SERVICE.equals(call.getMethodDescriptor().getServiceName()) ? Runnable::run : null;
        }
    }
}
