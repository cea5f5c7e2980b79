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

/// Serves the kubelet's plug-in registration and the Identity and Node services of CSI, on one Unix socket. gRPC
/// answers all other calls with UNIMPLEMENTED. Each call has a thread of its own; the kubelet makes one for each mount
/// at most.
final class KubeletSocket implements AutoCloseable {
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(5);
    /// Referenced, so that its level lasts: gRPC logs the classes of Netty that it finds.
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
    private final EpollEventLoopGroup loop = new EpollEventLoopGroup(1, new DefaultThreadFactory("kubelet", true));
    /// Not virtual threads: mounting is a native call.
    private final ExecutorService calls = Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name("kubelet-call-", 0).factory());

    private final Server server;
    private volatile Optional<String> unregistered = Optional.of("the kubelet has not registered the driver yet");

    @FunctionalInterface
    private interface Answerer {
        MessageLite answer(byte[] request) throws StatusException, IOException, InterruptedException;
    }

    /// @param socket in the kubelet's `plugins_registry`, where it finds the driver
    /// @param node   the name of this machine in Kubernetes
    KubeletSocket(Path socket, String node, String version, PodMounts mounts) {
        GRPC_LOG.setLevel(Level.WARNING);
        this.socket = socket;
        this.mounts = mounts;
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

    /// Why the kubelet does not use this driver; empty if it does.
    Optional<String> obstacle() {
        return unregistered;
    }

    /// Without an endpoint, the kubelet makes its other calls at the same socket.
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

    /// Probe is healthy without the node: unmounting needs none, and a restart of the driver would not bring it back.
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
        return NOTHING;
    }

    private static ServerServiceDefinition service(String name, Map<String, Answerer> methods) {
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(name);
        methods.forEach((method, answerer) -> service.addMethod(
                method(name + "/" + method),
                ServerCalls.asyncUnaryCall((request, response) -> answer(answerer, request, response))));
        return service.build();
    }

    /// @param name as in `csi.v1.Identity/Probe`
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

    /// Mounts remain. Netty deletes the socket, and the kubelet then waits for the next driver.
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
