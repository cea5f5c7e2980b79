package dev.lockstep.cluster.consensus.transport;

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
import dev.lockstep.cluster.link.PeerLine;
import dev.lockstep.cluster.link.PeerLines;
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
import org.jspecify.annotations.Nullable;

/// The port on which a node answers its peers. Before the log runs, this class listens itself; then the server of
/// the log takes over the port and answers the same calls too. Thread-safe.
public final class PeerPort implements PeerCalls {
    /// Begins the names of the calls that the log makes itself.
    public static final String LOG_CALLS = "raft.";

    private static final int FRAME_BYTES_MAX = MESSAGE_BYTES_MAX + 1024;
    static final String SERVICE = "lockstep.Peer";
    /// Prefix of the calls that nodes may make before they are members.
    public static final String OPEN = "join.";
    private static final MethodDescriptor<Frame, Frame> CALL = method("Call");
    /// The same with request and answer as [Compression] makes them. Older builds lack it.
    private static final MethodDescriptor<Frame, Frame> COMPRESSED_CALL = method("CompressedCall");

    /// Keeps gRPC from printing a greeting to standard error. Held in a field, because a logger without
    /// references may be collected and lose its level.
    private static final Logger GRPC = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

    static {
        GRPC.setLevel(Level.WARNING);
    }

    private final Address address;
    private final Gate gate;
    private final AddressBook book;
    private final @Nullable GrpcTlsConfig tls;
    private final PeerStreams streams;
    private final ExecutorService answering = Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual().name("peer-call-", 0).factory());
    private final PeerLines lines;
    private final Map<String, PeerChannel> channels = new ConcurrentHashMap<>();
    private final Map<String, Service> services = new ConcurrentSkipListMap<>(Comparator.reverseOrder());
    private @Nullable Server server;

    /// @param listen the address to listen on; the port is not 0
    /// @param key    proves the identity of this node; null in a cluster without keys, which runs on this machine
    ///     alone
    /// @param book   the addresses of members that have a key
    public PeerPort(Member self, Address listen, @Nullable NodeKey key, AddressBook book, PeerLines lines) {
        this(self, listen, PeerBuild.own(self.node()), key, book, lines);
    }

    /// Listens on the address of `self`, and takes all peers for near.
    public PeerPort(Member self, @Nullable NodeKey key, AddressBook book) {
        this(self, self.address(), key, book, new PeerLines(System::nanoTime));
    }

    PeerPort(Member self, Address listen, PeerBuild build, @Nullable NodeKey key, AddressBook book, PeerLines lines) {
        this.address = listen;
        this.lines = lines;
        this.book = book;
        this.gate = new Gate(self, build, key != null);
        this.tls = key == null ? null : PeerTls.of(key, gate);
        this.streams = new PeerStreams(gate, book, key == null ? null : new StreamEngines(key, gate));
        if (key != null) {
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

    /// The address on which this port listens.
    public Address address() {
        return address;
    }

    public PeerLines lines() {
        return lines;
    }

    /// Sets the stores that may call. Before the first call of this, only calls that begin with [#OPEN] are
    /// answered.
    public void trust(Predicate<StoreId> members) {
        gate.trust(members);
    }

    /// Why the builds of calling members are incompatible with this one, a sentence for each.
    public List<String> misfits() {
        return gate.misfits();
    }

    /// The member with its latest known address.
    public Member whereNow(RaftPeer peer) {
        Member member = RaftMembers.member(peer);
        return book.address(member.store())
                .map(now -> new Member(member.node(), member.store(), now))
                .orElse(member);
    }

    public @Nullable GrpcTlsConfig tls() {
        return tls;
    }

    /// The streams on the same port.
    public PeerStreams streams() {
        return streams;
    }

    /// Lets `service` answer the methods whose name begins with `prefix`. The longest prefix counts.
    public void serve(String prefix, Service service) {
        services.put(prefix, service);
    }

    /// Listens until the server of the log takes over the port.
    ///
    /// @throws IOException if the port is taken; the message names it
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

    /// Frees the port for the server of the log.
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

    /// Adds the calls and streams of this port to a server, and the gate in front of everything that it answers.
    public NettyServerBuilder serveOn(NettyServerBuilder builder) {
        return streams.shareOn(builder)
                .callExecutor(new HandedOn())
                .flowControlWindow(MESSAGE_BYTES_MAX)
                .intercept(gate)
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
                    // Before any bytes of a stranger reach native code.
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
            } catch (IOException | RuntimeException | Error failed) {
                String reason = String.valueOf(failed.getMessage());
                fail(observer, failed instanceof Refused ? gate.refused(caller, reason) : reason);
            }
        });
    }

    private static void fail(StreamObserver<Frame> observer, String reason) {
        try {
            observer.onError(Status.UNAVAILABLE.withDescription(reason).asRuntimeException());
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
        throw new IOException("not ready for " + method);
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
        CompletableFuture<Bytes> answer = overLine(peer, method, request, silenceMax);
        var _ = answer.whenComplete((_, failure) -> {
            if (failure instanceof Silent && !method.equals(GREETING)) {
                lines.callWasLost();
            }
        });
        return answer;
    }

    private CompletableFuture<Bytes> overLine(Member peer, String method, Frame request, Duration silenceMax) {
        Target target = Target.of(peer);
        PeerLine line = lines.to(peer.node());
        PeerChannel channel = channel(target);
        channel.runsOver(line);
        PeerChannel.Deadline deadline = new PeerChannel.Deadline(silenceMax, true);
        // A greeting finds out whether the peer has been upgraded.
        if (!line.isFar() || !(line.takesCompressed() || method.equals(GREETING)) || !Compression.isAvailable()) {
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
                        line.setTakesCompressed(false);
                        relay(plainCall(target, method, request, deadline), answer);
                    } else if (failure != null) {
                        answer.completeExceptionally(failure);
                    } else {
                        line.setTakesCompressed(true);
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
        // The log's answers are short, and their receivers only pass them on, so they need no other thread.
        boolean isDirect = method.startsWith(LOG_CALLS);
        return channel(peer).call(peer.address(), CALL, frame(method, request), deadline, isDirect);
    }

    /// Unlike `thenApply`, passes a failure on without wrapping it.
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
                    .proxyDetector(_ -> null)
                    .maxInboundMessageSize(FRAME_BYTES_MAX)
                    .flowControlWindow(MESSAGE_BYTES_MAX)
                    .intercept(gate.meantFor(peer));
            if (tls == null) {
                return new PeerChannel(builder.usePlaintext().build());
            }
            return new PeerChannel(
                    builder.sslContext(GrpcUtil.buildSslContextForClient(tls)).build());
        });
    }

    @Override
    public void close() {
        handOver();
        channels.values().forEach(PeerChannel::close);
        answering.shutdownNow();
        streams.close();
    }

    /// Starts the calls of this port on the network thread, because they continue on threads of their own. The
    /// calls of Ratis may block, so they keep their executor.
    private static final class HandedOn implements ServerCallExecutorSupplier {
        @Override
        public <Q, A> @Nullable Executor getExecutor(ServerCall<Q, A> call, Metadata metadata) {
            return SERVICE.equals(call.getMethodDescriptor().getServiceName()) ? Runnable::run : null;
        }
    }
}
