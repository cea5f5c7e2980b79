package dev.lockstep.cluster.consensus.transport;

import dev.lockstep.base.failure.Causes;
import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.NodeKey;
import dev.lockstep.cluster.consensus.PeerCalls.Caller;
import dev.lockstep.cluster.consensus.PeerCalls.Refused;
import dev.lockstep.cluster.consensus.PeerCalls.Target;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Contexts;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.jspecify.annotations.Nullable;

/// Checks the sender and the receiver of every message on the peer port, because Ratis checks neither. Without
/// this check, one node could be counted as two voters if another member's address pointed to that node. Two of
/// five nodes could then commit an entry. Thread-safe.
public final class Gate implements ServerInterceptor {
    private static final Metadata.Key<String> MEANT_FOR =
            Metadata.Key.of("lockstep-store", Metadata.ASCII_STRING_MARSHALLER);
    private static final Context.Key<Caller> CALLER = Context.key("caller");
    /// How long this node remembers that a caller's Lockstep version is incompatible. A running member always
    /// calls again within this time, even after its last call was refused.
    private static final long MISFIT_NANOS = Duration.ofSeconds(30).toNanos();
    /// Delays the warning about an unknown key, because a new member may call before this node has learned that
    /// the caller has joined.
    private static final Executor NEWCOMERS = CompletableFuture.delayedExecutor(2, TimeUnit.SECONDS);

    private final Member self;
    private final PeerBuild build;
    private final boolean hasKeys;
    private final RefusalLog refusals = new RefusalLog();
    /// The callers with an incompatible version, by node name.
    private final Map<String, IncompatiblePeer> misfits = new ConcurrentHashMap<>();
    private volatile @Nullable Predicate<StoreId> members;

    /// A caller whose version is incompatible with this node's version.
    private record IncompatiblePeer(String why, long atNanos) {
        private boolean isCurrent() {
            return System.nanoTime() - atNanos < MISFIT_NANOS;
        }
    }

    /// @param hasKeys whether the members of this cluster prove their identity with keys
    public Gate(Member self, PeerBuild build, boolean hasKeys) {
        this.self = self;
        this.build = build;
        this.hasKeys = hasKeys;
    }

    void trust(Predicate<StoreId> allowed) {
        members = allowed;
    }

    /// Returns a human-readable message for each member that has called this node with an incompatible version.
    List<String> misfits() {
        return misfits.values().stream()
                .filter(IncompatiblePeer::isCurrent)
                .map(IncompatiblePeer::why)
                .sorted()
                .toList();
    }

    /// @return the reason why the caller's version is incompatible with this node's version, or empty if it is
    ///     compatible
    private Optional<String> misfit(PeerBuild other) {
        Optional<String> why = build.misfit(other);
        misfits.values().removeIf(old -> !old.isCurrent());
        misfits.remove(other.node());
        why.ifPresent(sentence -> misfits.put(other.node(), new IncompatiblePeer(sentence, System.nanoTime())));
        return why;
    }

    /// Returns an interceptor that adds the intended receiver and this node's version to every outgoing call.
    ClientInterceptor meantFor(Target peer) {
        Metadata headers = new Metadata();
        build.write(headers);
        peer.store()
                .filter(store -> !store.equals(Target.ANYBODY))
                .ifPresent(store -> headers.put(MEANT_FOR, store.value()));
        return MetadataUtils.newAttachHeadersInterceptor(headers);
    }

    /// Returns the node whose call the current thread is answering.
    static Caller caller() {
        return CALLER.get();
    }

    /// @throws Refused if the method is reserved for members and the caller is not a member
    void requireAllowed(Caller caller, String method) throws IOException {
        if (!hasKeys || method.startsWith(PeerPort.OPEN)) {
            return;
        }
        if (members == null) {
            throw new IOException(self.node() + " is starting");
        }
        if (!isMember(caller)) {
            throw stranger(caller);
        }
    }

    private boolean isMember(Caller caller) {
        Predicate<StoreId> known = members;
        return known != null && caller.store().filter(known).isPresent();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String service = String.valueOf(call.getMethodDescriptor().getServiceName());
        if (hasKeys && members == null && !service.equals(PeerPort.SERVICE)) {
            call.close(Status.UNAVAILABLE.withDescription(self.node() + " is starting"), new Metadata());
            return new ServerCall.Listener<>() {};
        }
        Caller caller = caller(call);
        String meantFor = headers.get(MEANT_FOR);
        if (meantFor != null && !meantFor.equals(self.store().value())) {
            String why = "this address belongs to " + self.node() + ", but the call is meant for the node with id ";
            return refuse(call, caller, new Refused(why + meantFor));
        }
        if (service.equals(PeerPort.SERVICE)) {
            Optional<String> misfit = misfit(PeerBuild.of(headers, caller.host()));
            return misfit.isPresent()
                    ? refuse(call, caller, new Refused(misfit.get()))
                    : Contexts.interceptCall(Context.current().withValue(CALLER, caller), call, headers, next);
        }
        if (!service.equals(RaftServerProtocolServiceGrpc.SERVICE_NAME)) {
            return refuse(call, caller, new Refused("this node does not accept calls for " + service));
        }
        return new RaftMessages<>(next.startCall(call, headers), call, caller);
    }

    private static Caller caller(ServerCall<?, ?> call) {
        String host = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress remote
                ? remote.getAddress().getHostAddress()
                : "";
        return new Caller(store(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION)), host);
    }

    static Optional<StoreId> store(@Nullable SSLSession session) {
        try {
            return session == null
                    ? Optional.empty()
                    : Optional.of(NodeKey.storeOf(session.getPeerCertificates()[0].getPublicKey()));
        } catch (SSLPeerUnverifiedException unproven) {
            return Optional.empty();
        }
    }

    private <Q> ServerCall.Listener<Q> refuse(ServerCall<Q, ?> call, Caller caller, Refused why) {
        call.close(Status.PERMISSION_DENIED.withDescription(refused(caller, why).getMessage()), ErrorTrailer.of(why));
        return new ServerCall.Listener<>() {};
    }

    Refused refused(Caller caller, Refused refusal) {
        String why = Causes.message(refusal);
        String who = caller.host()
                + caller.store().map(store -> " with key " + store).orElse("");
        if (refusal.code() != ErrorCode.NOT_A_MEMBER) {
            refusals.refused(who, why);
        } else if (refusals.claimWarning(who, why)) {
            NEWCOMERS.execute(() -> {
                if (!isMember(caller)) {
                    refusals.warn(who, why);
                }
            });
        }
        return refusal;
    }

    /// Reports that another node has answered a call. There is no warning if the call was meant for a key that
    /// has left the cluster, because a node keeps its address when it renews its key.
    ///
    /// @return the reason why the call fails
    String wrongNode(StoreId found, String meant) {
        String why = "the wrong node answers at the address of the node with key " + meant;
        Predicate<StoreId> known = members;
        if (known == null || !meant.matches("[0-9a-f]{32}") || known.test(new StoreId(meant))) {
            refusals.refused("node with key " + found, why);
        }
        return why;
    }

    private static Refused stranger(Caller caller) {
        return caller.store()
                .map(store -> new Refused(ErrorCode.NOT_A_MEMBER, "the key " + store + " is that of no member"))
                .orElseGet(() -> new Refused("the caller did not present a key"));
    }

    /// @return the reason why a Raft message is refused, or null if it is accepted
    private @Nullable Refused whyNot(Caller caller, RaftRpcRequestProto request) {
        String sender = request.getRequestorId().toStringUtf8();
        String receiver = request.getReplyId().toStringUtf8();
        if (!receiver.equals(RaftMembers.peerId(self).toString())) {
            return new Refused("this address belongs to " + self.node() + ", but the message is for " + receiver);
        }
        IncompatiblePeer misfit = misfits.get(sender.split("@", 2)[0]);
        if (misfit != null && misfit.isCurrent()) {
            return new Refused(misfit.why());
        }
        if (!hasKeys) {
            return null;
        }
        if (!isMember(caller)) {
            return stranger(caller);
        }
        boolean isHonest =
                caller.store().filter(store -> sender.endsWith("@" + store)).isPresent();
        return isHonest
                ? null
                : new Refused("the caller claims to be " + sender + ", but that node has a different key");
    }

    /// Checks each Raft message individually, because the sender may be removed from the cluster while its gRPC
    /// stream stays open.
    private final class RaftMessages<Q> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, ?> call;
        private final Caller caller;
        private boolean isRefused;

        private RaftMessages(ServerCall.Listener<Q> next, ServerCall<Q, ?> call, Caller caller) {
            super(next);
            this.call = call;
            this.caller = caller;
        }

        @Override
        public void onMessage(Q message) {
            Refused why = isRefused ? null : whyNot(caller, head(message));
            if (why != null) {
                isRefused = true;
                var _ = refuse(call, caller, why);
            }
            if (!isRefused) {
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!isRefused) {
                super.onHalfClose();
            }
        }

        private static RaftRpcRequestProto head(Object message) {
            return switch (message) {
                case AppendEntriesRequestProto append -> append.getServerRequest();
                case RequestVoteRequestProto vote -> vote.getServerRequest();
                case InstallSnapshotRequestProto snapshot -> snapshot.getServerRequest();
                case ReadIndexRequestProto read -> read.getServerRequest();
                case StartLeaderElectionRequestProto election -> election.getServerRequest();
                default -> RaftRpcRequestProto.getDefaultInstance();
            };
        }
    }
}
