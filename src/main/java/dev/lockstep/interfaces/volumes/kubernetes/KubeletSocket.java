package dev.lockstep.interfaces.volumes.kubernetes;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import dev.lockstep.base.wire.Csi;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerDomainSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.unix.DomainSocketAddress;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;

/// Serves the kubelet's plug-in registration and the CSI Identity and Node services on one Unix socket. gRPC
/// answers all other calls with UNIMPLEMENTED. Each call runs on its own thread. The number of threads is bounded
/// because the kubelet makes at most one call at a time for each mount.
final class KubeletSocket implements AutoCloseable {
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);
    /// A strong reference to gRPC's logger. Without this reference, garbage collection could discard the logger
    /// together with its configured level. gRPC would then log messages about the Netty classes that it finds.
    private static final Logger GRPC_LOG = Logger.getLogger("org.apache.ratis.thirdparty.io.grpc");

    private static final Csi.Nothing NOTHING = Csi.Nothing.getDefaultInstance();
    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return message.readAllBytes();
            } catch (IOException broken) {
                throw new UncheckedIOException(broken);
            }
        }
    };

    private final Path socket;
    private final PodMounts mounts;
    private final LastWrites lastWrites;
    private final EpollEventLoopGroup loop = new EpollEventLoopGroup(1, new DefaultThreadFactory("kubelet", true));
    /// Runs the calls on platform threads instead of virtual threads, because mounting is a native call.
    private final ExecutorService calls = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("kubelet-call-", 0).factory());

    private final Server server;
    private volatile Optional<String> unregistered = Optional.of("the kubelet has not registered the driver yet");

    @FunctionalInterface
    private interface Answerer {
        MessageLite answer(byte[] request) throws StatusException, IOException, InterruptedException;
    }

    /// @param socket a path in the kubelet's `plugins_registry` directory, where the kubelet looks for drivers
    /// @param node the name of this machine in Kubernetes
    KubeletSocket(Path socket, String node, String version, PodMounts mounts, LastWrites lastWrites) {
        GRPC_LOG.setLevel(Level.WARNING);
        this.socket = socket;
        this.mounts = mounts;
        this.lastWrites = lastWrites;
        this.server = NettyServerBuilder.forAddress(new DomainSocketAddress(socket.toString()))
                .channelType(EpollServerDomainSocketChannel.class)
                .bossEventLoopGroup(loop)
                .workerEventLoopGroup(loop)
                .executor(calls)
                .addService(registration())
                .addService(identity(version))
                .addService(node(node))
                .build();
    }

    void start() throws IOException {
        Files.deleteIfExists(socket);
        try {
            server.start();
        } catch (IOException unbound) {
            throw new IOException("cannot listen at " + socket + ": " + unbound.getCause(), unbound);
        }
    }

    /// Returns the reason why the kubelet is not using this driver, or empty if the driver is registered.
    Optional<String> obstacle() {
        return unregistered;
    }

    /// Creates the registration service. The registration response does not name a separate CSI endpoint, so the
    /// kubelet sends the CSI calls to this socket, too.
    private ServerServiceDefinition registration() {
        Csi.PluginInfo plugin = Csi.PluginInfo.newBuilder()
                .setType("CSIPlugin")
                .setName(KubernetesDriver.NAME)
                .addSupportedVersions("1.0.0")
                .build();
        return service(
                "pluginregistration.Registration",
                Map.of("GetInfo", _ -> plugin, "NotifyRegistrationStatus", this::registered));
    }

    private MessageLite registered(byte[] request) throws IOException {
        Csi.RegistrationStatus status = Csi.RegistrationStatus.parseFrom(request);
        unregistered = Optional.of("the kubelet has refused the driver: " + status.getError())
                .filter(_ -> !status.getPluginRegistered());
        return NOTHING;
    }

    /// Creates the Identity service. `Probe` succeeds even while the Lockstep node is down. A failed probe would
    /// only restart the driver, which does not help the node. The driver can also still unmount volumes without
    /// the node.
    private static ServerServiceDefinition identity(String version) {
        Csi.GetPluginInfoResponse plugin = Csi.GetPluginInfoResponse.newBuilder()
                .setName(KubernetesDriver.NAME)
                .setVendorVersion(version)
                .build();
        return service(
                "csi.v1.Identity",
                Map.of("GetPluginInfo", _ -> plugin, "GetPluginCapabilities", _ -> NOTHING, "Probe", _ -> NOTHING));
    }

    private ServerServiceDefinition node(String name) {
        Csi.NodeGetInfoResponse node =
                Csi.NodeGetInfoResponse.newBuilder().setNodeId(name).build();
        Csi.NodeGetCapabilitiesResponse.Builder builder = Csi.NodeGetCapabilitiesResponse.newBuilder();
        builder.addCapabilitiesBuilder()
                .getRpcBuilder()
                .setType(Csi.NodeGetCapabilitiesResponse.Capability.Rpc.Type.VOLUME_MOUNT_GROUP);
        MessageLite capabilities = builder.build();
        return service(
                "csi.v1.Node",
                Map.of(
                        "NodeGetInfo",
                        _ -> node,
                        "NodeGetCapabilities",
                        _ -> capabilities,
                        "NodePublishVolume",
                        this::publish,
                        "NodeUnpublishVolume",
                        this::unpublish));
    }

    private MessageLite publish(byte[] request) throws StatusException, IOException, InterruptedException {
        mounts.publish(Publication.of(Csi.NodePublishVolumeRequest.parseFrom(request)));
        return NOTHING;
    }

    private MessageLite unpublish(byte[] bytes) throws StatusException, IOException, InterruptedException {
        Csi.NodeUnpublishVolumeRequest request = Csi.NodeUnpublishVolumeRequest.parseFrom(bytes);
        Path target = Publication.target(request.getTargetPath());
        mounts.unpublish(Publication.volume(request.getVolumeId()), target);
        if (!lastWrites.areSafe()) {
            throw Status.UNAVAILABLE
                    .withDescription("this machine is being drained, and its last changes are not replicated yet")
                    .asException();
        }
        return NOTHING;
    }

    private static ServerServiceDefinition service(String name, Map<String, Answerer> methods) {
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(name);
        methods.forEach((method, answerer) -> service.addMethod(
                method(name + "/" + method),
                ServerCalls.asyncUnaryCall((request, response) -> answer(answerer, request, response))));
        return service.build();
    }

    /// @param name the full name of the gRPC method, such as `csi.v1.Identity/Probe`
    static MethodDescriptor<byte[], byte[]> method(String name) {
        return MethodDescriptor.newBuilder(BYTES, BYTES)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .build();
    }

    private static void answer(Answerer answerer, byte[] request, StreamObserver<byte[]> response) {
        try {
            response.onNext(answerer.answer(request).toByteArray());
            response.onCompleted();
        } catch (StatusException refused) {
            response.onError(refused);
        } catch (InvalidProtocolBufferException malformed) {
            response.onError(Status.INVALID_ARGUMENT
                    .withDescription(malformed.getMessage())
                    .asException());
        } catch (IOException failed) {
            response.onError(Status.INTERNAL.withDescription(failed.toString()).asException());
        } catch (InterruptedException stopped) {
            response.onError(
                    Status.UNAVAILABLE.withDescription("the driver is stopping").asException());
            Thread.currentThread().interrupt();
        }
    }

    /// Stops the server, but leaves existing mounts in place. Netty deletes the socket, and the kubelet then
    /// waits until a driver registers again.
    @Override
    public void close() {
        server.shutdown();
        calls.shutdownNow();
        try {
            boolean _ = server.awaitTermination(CLOSE_WAIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
    }
}
