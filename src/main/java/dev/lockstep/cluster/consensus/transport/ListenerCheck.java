package dev.lockstep.cluster.consensus.transport;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.apache.ratis.thirdparty.com.google.common.collect.MapMaker;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.CallCredentials;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.InternalConfigurator;
import org.apache.ratis.thirdparty.io.grpc.InternalConfiguratorRegistry;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.SecurityLevel;
import org.apache.ratis.thirdparty.io.grpc.Status;

/// Lets [PeerUsers] check the other end of every outgoing gRPC connection without TLS. Otherwise, any local user
/// could listen on the port of a stopped node, and receive the log.
///
/// gRPC asks a call's credentials after the connection is ready, and before it sends any part of the call. Ratis
/// offers no way to configure its channels, so the check is registered for all channels of the process.
/// Thread-safe.
final class ListenerCheck extends CallCredentials implements ClientInterceptor, InternalConfigurator {
    private final PeerUsers users = new PeerUsers();
    /// The connections that have passed the check. They are compared by identity, because a later connection to
    /// another process may have the same addresses. An entry is dropped with its connection.
    private final Set<Attributes> trusted =
            Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());

    private ListenerCheck() {}

    /// Applies the check to the channels that this process builds from now on.
    static synchronized void register() {
        if (!InternalConfiguratorRegistry.wasSetConfiguratorsCalled()) {
            InternalConfiguratorRegistry.setConfigurators(List.of(new ListenerCheck()));
        }
    }

    @Override
    public void configureChannelBuilder(ManagedChannelBuilder<?> builder) {
        builder.intercept(this);
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return next.newCall(method, options.withCallCredentials(this));
    }

    @Override
    public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
        Attributes connection = call.getTransportAttrs();
        if (call.getSecurityLevel() == SecurityLevel.NONE
                && !trusted.contains(connection)
                && connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress peer
                && connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR) instanceof InetSocketAddress local) {
            try {
                users.requireTrustedListener(peer, local);
            } catch (IOException refused) {
                applier.fail(Status.UNAVAILABLE.withDescription(refused.getMessage()));
                return;
            }
            trusted.add(connection);
        }
        applier.apply(new Metadata());
    }
}
