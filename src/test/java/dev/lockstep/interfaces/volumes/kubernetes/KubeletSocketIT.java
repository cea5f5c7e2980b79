package dev.lockstep.interfaces.volumes.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.wire.Csi;
import dev.lockstep.disk.state.PodFiles;
import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.Volume;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.Volumes;
import dev.lockstep.it.Shell;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.Status.Code;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollDomainSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.unix.DomainSocketAddress;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the CSI driver from the kubelet's point of view, with real mounts. Mounts in the directory `pods`
/// propagate to the directory `host`, just as mounts in the driver's container propagate to the host in a real
/// cluster.
final class KubeletSocketIT {
    private static final VolumeName UPLOADS = new VolumeName("shop/uploads-1");
    private static final VolumeName OTHER = new VolumeName("shop/other-1");
    private static final Duration SOON = Duration.ofMinutes(1);

    @TempDir
    private Path home;

    private final EpollEventLoopGroup loop = new EpollEventLoopGroup(1);
    private final List<Throwable> defects = new CopyOnWriteArrayList<>();
    private Path folder;
    private FakeApiServer server;
    private OneNode node;
    private Volumes volumes;
    private KubernetesDriver driver;
    private ManagedChannel channel;

    @BeforeEach
    void install() throws Exception {
        assumeTrue(isRoot(), "only root can mount");
        home = home.toRealPath();
        var _ = Shell.in(home, """
                mkdir -p plugins_registry pods/a pods/b 'pods/c d' host
                mount --bind pods pods && mount --make-private pods && mount --make-shared pods && mount --bind pods host""");
        server = new FakeApiServer(home);
        // Without a Node object, the driver would remove its own machine from the cluster.
        server.put("/api/v1/nodes/m1", "{}");
        folder = home.resolve("shared");
        node = new OneNode(folder);
        node.hasState = true;
        volumes = new Volumes(node);
        volumes.create(UPLOADS, Map.of());
        volumes.create(OTHER, Map.of());
        Files.writeString(volumes.directory(UPLOADS).resolve("photo"), "a photo");
        startDriver();
    }

    @AfterEach
    void remove() throws Exception {
        var _ = loop.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        if (isRoot()) {
            stopDriver();
            server.close();
            var _ = Shell.in(home, "umount --lazy host pods");
        }
        assertThat(defects).isEmpty();
    }

    private static boolean isRoot() {
        return System.getProperty("user.name").equals("root");
    }

    private void startDriver() throws IOException {
        KubernetesDriver.Site site = new KubernetesDriver.Site(
                "m1",
                home,
                folder,
                new PodFiles(home.resolve("handed")),
                home.resolve("run"),
                home.resolve("readiness"));
        driver = new KubernetesDriver(site, "1.2", server.client, volumes, node, defects::add);
        driver.start();
        channel = NettyChannelBuilder.forAddress(new DomainSocketAddress(socket().toString()))
                .channelType(EpollDomainSocketChannel.class)
                .eventLoopGroup(loop)
                .overrideAuthority("localhost")
                .usePlaintext()
                .build();
    }

    private Path socket() {
        return home.resolve("plugins_registry/csi.lockstep.dev.sock");
    }

    private void stopDriver() {
        channel.shutdownNow();
        driver.close();
    }

    /// Makes a gRPC call. The request and the response are raw protobuf messages, stored in strings with one byte
    /// in each character. A test can therefore use the field numbers from the CSI specification directly, without
    /// the generated classes.
    private String call(String method, String request) {
        return new String(call(method, request.getBytes(StandardCharsets.ISO_8859_1)), StandardCharsets.ISO_8859_1);
    }

    private byte[] call(String method, byte[] request) {
        return ClientCalls.blockingUnaryCall(
                channel, KubeletSocket.method(method), CallOptions.DEFAULT.withDeadlineAfter(SOON), request);
    }

    /// Encodes a length-delimited protobuf field of fewer than 128 bytes.
    private static String field(int number, String content) {
        assertThat(content).hasSizeLessThan(128);
        return "" + (char) (number << 3 | 2) + (char) content.length() + content;
    }

    private static String field(int number, int value) {
        return "" + (char) (number << 3) + (char) value;
    }

    private Status status(String method, byte[] request) {
        try {
            var _ = call(method, request);
            return Status.OK;
        } catch (StatusRuntimeException refused) {
            assertThat(refused.getStatus().getDescription()).isNotBlank();
            return refused.getStatus();
        }
    }

    private Path target(String pod) {
        return home.resolve("pods/" + pod + "/mount");
    }

    private Path onHost(String pod) {
        return home.resolve("host/" + pod + "/mount");
    }

    private Status publish(String pod, Consumer<Csi.NodePublishVolumeRequest.Builder> change) {
        Csi.NodePublishVolumeRequest.Builder request = Csi.NodePublishVolumeRequest.newBuilder()
                .setVolumeId(UPLOADS.text())
                .setTargetPath(target(pod).toString())
                .putVolumeContext("csi.storage.k8s.io/pod.namespace", "shop")
                .putVolumeContext("csi.storage.k8s.io/pod.name", pod);
        var _ = mount(request);
        mode(request, 5);
        change.accept(request);
        return status("csi.v1.Node/NodePublishVolume", request.build().toByteArray());
    }

    private static Csi.VolumeCapability.MountVolume.Builder mount(Csi.NodePublishVolumeRequest.Builder request) {
        return request.getVolumeCapabilityBuilder().getMountBuilder();
    }

    private static void mode(Csi.NodePublishVolumeRequest.Builder request, int number) {
        request.getVolumeCapabilityBuilder().getAccessModeBuilder().setModeValue(number);
    }

    private Code publish(String pod) {
        return publish(pod, _ -> {}).getCode();
    }

    private Code unpublish(String volume, Object target) {
        Csi.NodeUnpublishVolumeRequest request = Csi.NodeUnpublishVolumeRequest.newBuilder()
                .setVolumeId(volume)
                .setTargetPath(target.toString())
                .build();
        return status("csi.v1.Node/NodeUnpublishVolume", request.toByteArray()).getCode();
    }

    private List<String> users() throws IOException {
        return volumes.find(UPLOADS).orElseThrow().uses().stream()
                .map(Volume.Use::user)
                .toList();
    }

    private List<Mounts.Held> held() throws IOException {
        return new Mounts(volumes, home.resolve("run/uses")).held();
    }

    private void awaitReadiness(String line) {
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(home.resolve("readiness")).hasContent(line));
    }

    @Test
    void driverBecomesReadyAfterRegisteringWithTheKubelet() {
        assertThat(call("pluginregistration.Registration/GetInfo", ""))
                .isEqualTo(field(1, "CSIPlugin") + field(2, "csi.lockstep.dev") + field(4, "1.0.0"));
        assertThat(call("csi.v1.Identity/GetPluginInfo", "")).isEqualTo(field(1, "csi.lockstep.dev") + field(2, "1.2"));
        assertThat(call("csi.v1.Identity/GetPluginCapabilities", "")).isEmpty();
        assertThat(call("csi.v1.Identity/Probe", "")).isEmpty();
        assertThat(call("csi.v1.Node/NodeGetInfo", "")).isEqualTo(field(1, "m1"));
        assertThat(call("csi.v1.Node/NodeGetCapabilities", "")).isEqualTo(field(1, field(1, field(1, 6))));
        assertThat(List.of("Node/NodeStageVolume", "Node/NodeGetVolumeStats", "Controller/CreateVolume"))
                .allMatch(method -> status("csi.v1." + method, new byte[0]).getCode() == Code.UNIMPLEMENTED);

        var _ = call("pluginregistration.Registration/NotifyRegistrationStatus", field(2, "too old"));
        awaitReadiness("the kubelet has refused the driver: too old");
        var _ = call("pluginregistration.Registration/NotifyRegistrationStatus", field(1, 1));
        awaitReadiness("ready");
        stopDriver();
        assertThat(socket()).doesNotExist();
    }

    @Test
    void mountAndUnmountCallsAreIdempotent() throws Exception {
        assertThat(List.of(publish("a"), publish("a"), publish("c d"), publish("c d")))
                .containsOnly(Code.OK);
        Files.writeString(onHost("a").resolve("new"), "by a");
        assertThat(onHost("c d").resolve("new")).hasContent("by a");
        assertThat(users()).containsExactly("pod shop/a", "pod shop/c d");
        assertThat(new BindMounts(home).all())
                .filteredOn(one -> one.isOf(UPLOADS))
                .hasSize(4);

        for (int i = 0; i < 2; i++) {
            assertThat(unpublish(UPLOADS.text(), target("c d"))).isEqualTo(Code.OK);
        }
        assertThat(onHost("c d")).doesNotExist();
        assertThat(onHost("a").resolve("photo")).exists();
        await().atMost(SOON).until(this::users, List.of("pod shop/a")::equals);
    }

    @Test
    void readOnlyMountRejectsWritesAndIgnoresFsGroup() throws Exception {
        String capability = field(2, field(2, "noexec") + field(3, "2000")) + field(3, field(1, 5));
        var _ = call(
                "csi.v1.Node/NodePublishVolume",
                field(1, UPLOADS.text()) + field(4, target("a").toString()) + field(5, capability) + field(6, 1));
        assertThat(publish("b", request -> mode(request, 3)).getCode()).isEqualTo(Code.OK);
        for (String pod : List.of("a", "b")) {
            assertThatIOException()
                    .isThrownBy(() -> Files.writeString(onHost(pod).resolve("photo"), "changed"))
                    .withMessageContaining("Read-only");
        }
        assertThat(new BindMounts(home).at(onHost("a")).orElseThrow().restrictions())
                .contains(BindMounts.Restriction.NO_PROGRAMS);
        assertThat(Files.getAttribute(onHost("a"), "unix:gid")).isEqualTo(0);
        assertThat(home.resolve("run/scratch")).isEmptyDirectory();
    }

    @Test
    void fsGroupAppliesToTopDirectoryAndNewFiles() throws Exception {
        assertThat(publish("a", request -> mount(request).setVolumeMountGroup("2000"))
                        .getCode())
                .isEqualTo(Code.OK);
        assertThat(Shell.in(onHost("a"), "touch new; stat -c %a:%g .; stat -c %g photo new"))
                .isEqualToIgnoringWhitespace("2775:2000 0 2000");
    }

    @Test
    void invalidRequestsReturnCsiErrorCodesAndHaveNoSideEffects() throws Exception {
        assertCodes(
                Code.INVALID_ARGUMENT,
                List.of(
                        request -> request.clearVolumeId(),
                        request -> request.clearTargetPath(),
                        request -> request.setTargetPath("pods/a/mount"),
                        request -> request.setTargetPath(target("a") + "\0"),
                        request -> request.clearVolumeCapability(),
                        request -> request.getVolumeCapabilityBuilder().clearAccessType(),
                        request -> request.getVolumeCapabilityBuilder().clearAccessMode(),
                        request -> mount(request).addMountFlags("nfsvers=4"),
                        request -> mount(request).setVolumeMountGroup("www-data"),
                        request -> mount(request).setVolumeMountGroup("4294967295")));
        assertCodes(
                Code.FAILED_PRECONDITION,
                List.of(
                        request -> request.getVolumeCapabilityBuilder().setBlock(Csi.Nothing.getDefaultInstance()),
                        request -> mount(request).setFsType("ext4"),
                        request -> mode(request, 1),
                        request -> mode(request, 4),
                        request -> mode(request, 7),
                        request -> request.setTargetPath(target("absent").toString())));
        volumes.remove(OTHER);
        assertCodes(
                Code.NOT_FOUND,
                List.of(
                        request -> request.setVolumeId("shop/absent"),
                        request -> request.setVolumeId("shop"),
                        request -> request.setVolumeId(".."),
                        request -> request.setVolumeId(OTHER.text())));
        assertThat(status("csi.v1.Node/NodePublishVolume", new byte[] {10, 9}).getCode())
                .isEqualTo(Code.INVALID_ARGUMENT);
        assertThat(List.of(unpublish("", target("a")), unpublish(UPLOADS.text(), "")))
                .containsOnly(Code.INVALID_ARGUMENT);
        assertThat(target("a")).doesNotExist();

        Files.writeString(target("b"), "in the way");
        assertThat(publish("b")).isEqualTo(Code.INTERNAL);
        assertThat(held()).isEmpty();
    }

    private void assertCodes(Code code, List<Consumer<Csi.NodePublishVolumeRequest.Builder>> changes) {
        assertThat(changes.stream().map(change -> publish("a", change).getCode()))
                .containsOnly(code);
    }

    @Test
    void unexpectedMountAndUnmountCallsLeaveExistingMountsAndFilesIntact() throws Exception {
        assertThat(List.of(unpublish(UPLOADS.text(), target("a")), unpublish(UPLOADS.text(), target("absent"))))
                .containsOnly(Code.OK);
        assertThat(publish("a")).isEqualTo(Code.OK);
        assertCodes(
                Code.ALREADY_EXISTS,
                List.of(
                        request -> request.setReadonly(true),
                        request -> mount(request).addMountFlags("noexec"),
                        request -> request.setVolumeId(OTHER.text())));
        assertThat(unpublish(OTHER.text(), target("a"))).isEqualTo(Code.OK);
        assertThat(onHost("a").resolve("photo")).exists();

        Path stray = Files.writeString(Files.createDirectory(target("b")).resolve("stray"), "kept");
        assertThat(unpublish(UPLOADS.text(), target("b"))).isEqualTo(Code.INTERNAL);
        assertThat(stray).exists();
    }

    @Test
    void concurrentCallsAreRefusedOnlyForTheSameMountPoint() throws Exception {
        List<Code> meanwhile = new CopyOnWriteArrayList<>();
        node.duringGather = () -> {
            node.duringGather = () -> {};
            meanwhile.addAll(List.of(publish("a"), unpublish(UPLOADS.text(), target("a")), publish("b")));
        };
        assertThat(publish("a")).isEqualTo(Code.OK);
        assertThat(meanwhile).containsExactly(Code.ABORTED, Code.ABORTED, Code.OK);
    }

    @Test
    void volumeMountWaitsForFileDownloadsAndQuorumByDefault() throws Exception {
        node.unsettled = List.of("film.mov is on its way");
        Status waiting = publish("a", _ -> {});
        assertThat(waiting.getCode()).isEqualTo(Code.UNAVAILABLE);
        assertThat(waiting.getDescription()).contains("film.mov is on its way");

        node.hasMajority = false;
        assertThat(publish("a", _ -> {}).getDescription()).contains("majority");
        assertThat(target("a")).doesNotExist();
        assertThat(publish("a", request -> request.putVolumeContext("staleStart", "true"))
                        .getCode())
                .isEqualTo(Code.OK);
        assertThat(onHost("a").resolve("photo")).exists();
    }

    @Test
    void mountSurvivesACsiDriverRestartWhileLockstepIsDown() throws Exception {
        assertThat(publish("a")).isEqualTo(Code.OK);
        stopDriver();
        node.isRunning = false;
        assertThat(onHost("a").resolve("photo")).exists();
        startDriver();

        assertThat(List.of(publish("a"), publish("b"), unpublish(UPLOADS.text(), target("a"))))
                .containsExactly(Code.OK, Code.UNAVAILABLE, Code.OK);
        assertThat(onHost("a")).doesNotExist();
        assertThat(held()).isEmpty();
    }

    @Test
    void csiDriverCorrectsItsMountRecordsAfterARestart() throws Exception {
        assertThat(List.of(publish("a"), publish("b"))).containsOnly(Code.OK);
        stopDriver();
        new Mounts(volumes, home.resolve("run/uses"))
                .release(UPLOADS, target("a").toString());
        new BindMounts(home).unbind(target("b"));
        startDriver();
        await().atMost(SOON).until(this::users, List.of("pod shop/a")::equals);
    }

    @Test
    void unmountIsRecordedDespiteUnsyncedFilesInAnotherVolume() throws Exception {
        assertThat(List.of(
                        publish("a"),
                        publish("b", request -> request.setVolumeId(OTHER.text()))
                                .getCode()))
                .containsOnly(Code.OK);
        stopDriver();
        Files.delete(home.resolve("run/uses/mounts.json"));
        new BindMounts(home).unbind(target("b"));
        node.unsettled = List.of("a file that the pod keeps open");
        startDriver();
        await().atMost(SOON)
                .until(() -> volumes.find(OTHER).orElseThrow().uses().isEmpty());
        assertThat(users()).containsExactly("pod shop/a");
    }

    @Test
    void machineWithAnEmptyDirectoryDoesNotJoinWhileAnApplicationUsesTheOldOne() throws Exception {
        assertThat(publish("a")).isEqualTo(Code.OK);
        await("the Secret names a founder").atMost(SOON).until(() -> Files.exists(home.resolve("handed/secret")));
        stopDriver();
        var _ = Shell.in(home, "rm -r handed");
        server.put("/api/v1/namespaces/lockstep/pods/own", "{\"status\": {\"hostIP\": \"192.0.2.1\"}}");
        folder = home.resolve("another disk");
        node.hasState = false;
        startDriver();
        await("the pod is not ready").atMost(SOON).until(() -> Files.exists(home.resolve("handed/stale-mount")));
        assertThat(home.resolve("readiness")).content().contains("pod shop/a", "no longer the volume shop/uploads-1");
        assertThat(home.resolve("handed/with")).doesNotExist();

        assertThat(unpublish(UPLOADS.text(), target("a"))).isEqualTo(Code.OK);
        await("the machine joins").atMost(SOON).until(() -> Files.exists(home.resolve("handed/with")));
    }

    @Test
    void staleMountIsReportedWhileTheCleanupExaminesIt() throws Exception {
        repeatDuringCleanup(mounts ->
                assertThat(mounts.staleMount(home.resolve("another disk"))).isPresent());
    }

    @Test
    void callForALiveMountIsAnsweredWhileTheCleanupExaminesIt() throws Exception {
        repeatDuringCleanup(mounts -> mounts.unpublish(OTHER, target("a")));

        assertThat(onHost("a").resolve("photo")).exists();
    }

    /// Mounts a volume for pod `a`, and repeats an action while another thread runs the cleanup many times.
    private void repeatDuringCleanup(ThrowingConsumer<PodMounts> action) throws Exception {
        assertThat(publish("a")).isEqualTo(Code.OK);
        PodMounts mounts = new PodMounts(
                volumes,
                new Mounts(volumes, home.resolve("run/uses")),
                new BindMounts(home.resolve("run/scratch")),
                SOON);
        AtomicInteger cleanups = new AtomicInteger();
        AtomicBoolean isFinished = new AtomicBoolean();
        FutureTask<Boolean> cleanup = new FutureTask<>(() -> {
            for (; !isFinished.get(); cleanups.incrementAndGet()) {
                mounts.releaseUnmounted();
            }
            return true;
        });
        Thread.ofPlatform().start(cleanup);

        try {
            for (int round = 0; (round < 1000 || cleanups.get() < 1000) && !cleanup.isDone(); round++) {
                action.accept(mounts);
            }
        } finally {
            isFinished.set(true);
        }

        assertThat(cleanup.get()).isTrue();
    }

    @Test
    void podOnADrainedMachineStopsOnlyAfterItsLastWritesAreCommitted() throws Exception {
        assertThat(publish("a")).isEqualTo(Code.OK);
        assertThat(publish("b")).isEqualTo(Code.OK);
        node.unsettled = List.of("a large upload");
        assertThat(unpublish(UPLOADS.text(), target("a"))).isEqualTo(Code.OK);
        server.put("/api/v1/nodes/m1", "{\"spec\": {\"unschedulable\": true}}");
        assertThat(unpublish(UPLOADS.text(), target("b"))).isEqualTo(Code.UNAVAILABLE);
        node.unsettled = List.of();
        assertThat(unpublish(UPLOADS.text(), target("b"))).isEqualTo(Code.OK);
    }

    @Test
    void newFilesAreWritableForTheFsGroupDespiteTheUmask() throws Exception {
        assertThat(publish("a", request -> mount(request).setVolumeMountGroup("2000"))
                        .getCode())
                .isEqualTo(Code.OK);
        assertThat(Shell.in(onHost("a"), "umask 022; mkdir d; touch d/f; stat -c '%a %g' d d/f")
                        .lines())
                .containsExactly("2775 2000", "664 2000");
    }

    @Test
    void volumesOfAnEarlierVersionAreMadePrivate() throws Exception {
        var _ = Shell.in(folder, "chmod 755 volumes");
        await("only root can enter")
                .atMost(SOON)
                .until(() -> Files.getPosixFilePermissions(folder.resolve("volumes"))
                        .equals(PosixFilePermissions.fromString("rwx------")));
    }
}
