package dev.lockstep.interfaces.volumes.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.interfaces.api.LoneNode;
import dev.lockstep.interfaces.cli.volumes.NodeApis;
import dev.lockstep.interfaces.volumes.NodeApi;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests Docker's plug-in protocol on the sockets of two plug-ins that use one real node.
/// `scripts/tests/docker_volumes.sh` tests the plug-in with real Docker engines.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class DockerPluginIT {
    private static final String ON_DISK = "8:2 /pool\\040one/volumes/";

    private static LoneNode node;
    private static NodeApi api;
    private static Path folder;

    private final ExecutorService engines = Executors.newVirtualThreadPerTaskExecutor();
    private DockerHost web1;
    private DockerHost web2;

    @BeforeAll
    static void startNode(@TempDir Path home) throws Exception {
        node = new LoneNode(home.toRealPath());
        folder = node.folder();
        api = NodeApis.at(node.address());
    }

    @AfterAll
    static void stopNode() throws IOException {
        node.close();
    }

    @BeforeEach
    void startPlugins(@TempDir Path home) throws IOException {
        web1 = new DockerHost("web1", home, folder, api);
        web2 = new DockerHost("web2", home, folder, api);
    }

    @AfterEach
    void stopPlugins() throws IOException {
        engines.shutdownNow();
        web1.close();
        web2.close();
    }

    private static ConditionFactory await() {
        return Awaitility.await().atMost(Duration.ofMinutes(1));
    }

    private static Path directory(String volume) {
        return folder.resolve("volumes").resolve(volume);
    }

    private static List<String> uses(String volume) throws IOException {
        return new Volumes(api)
                .find(new VolumeName(volume)).orElseThrow().uses().stream()
                        .map(use -> use.user() + " on " + use.node())
                        .toList();
    }

    private static void awaitUses(String volume, String... expected) {
        await().untilAsserted(() -> assertThat(uses(volume)).containsExactlyInAnyOrder(expected));
    }

    private static List<String> listed(DockerHost host) throws IOException {
        return host.call("List", "").findValuesAsString("Name");
    }

    private void createWithFile(String volume) throws IOException {
        web1.call("Create", volume);
        Files.writeString(directory(volume).resolve("file"), "text");
    }

    @Test
    void pluginRegistersAsAGlobalVolumeDriver() throws IOException {
        assertThat(web1.send("/Plugin.Activate", "")).endsWith("{\"Implements\":[\"VolumeDriver\"]}");
        assertThat(web1.call("Capabilities", "").at("/Capabilities/Scope").asString())
                .isEqualTo("global");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(web1.socket())))
                .isEqualTo("rw-------");
    }

    @Test
    void volumeCanBeMountedAndRemovedOnAnotherMachine() throws IOException {
        new Volumes(api).create(new VolumeName("shop/claim-1a2b3c4d"), Map.of());
        createWithFile("uploads");
        web2.call("Create", "uploads");
        String path = directory("uploads").toString();
        assertThat(listed(web2)).contains("uploads").noneMatch(name -> name.startsWith("shop"));
        assertThat(web2.call("Get", "uploads").at("/Volume/Mountpoint").asString())
                .isEqualTo(path);
        for (String call : List.of("Path", "Mount", "Mount")) {
            assertThat(web2.call(call, "uploads", "a").path("Mountpoint").asString())
                    .isEqualTo(path);
        }
        assertThat(directory("uploads").resolve("file")).hasContent("text");
        for (String call : List.of("Unmount", "Unmount", "Remove", "Remove")) {
            web2.call(call, "uploads", "a");
        }
        assertThat(listed(web1)).doesNotContain("uploads");
        assertThat(web1.refusal("Get", "uploads")).contains("there is no volume named uploads");
        assertThat(web1.refusal("Mount", "uploads")).contains("lockstep volumes restore uploads");
        await().until(() -> Files.notExists(directory("uploads")));
    }

    @Test
    void invalidRequestsReturnOneLineErrorAndCreateNothing() throws IOException {
        for (String name : List.of("", "../etc", ".records", "a/b", "two\nlines", "a".repeat(300))) {
            assertThat(web1.refusal("Create", name)).matches("invalid volume name .*");
        }
        Map<Map<String, String>, String> wrong = Map.of(
                Map.of("size\n", "1G"), "unknown option size ; the options are staleStart=true and ordered=true",
                Map.of("staleStart", "yes"), "the option staleStart must be true or false, not 'yes'");
        for (Map.Entry<Map<String, String>, String> options : wrong.entrySet()) {
            JsonNode answer = web1.ask("Create", Map.of("Name", "wrong", "Opts", options.getKey()));
            assertThat(answer.path("Err").asString()).isEqualTo(options.getValue());
        }
        assertThat(web1.refusal("Mount", "wrong")).contains("there is no volume named wrong");
        assertThat(directory("wrong")).doesNotExist();
        assertThat(web1.send("/VolumeDriver.Create", "{")).contains("the request must be JSON");
        assertThat(web1.send("/NetworkDriver.Join", "{}")).startsWith("HTTP/1.1 404 ");
    }

    @Test
    void volumeIsAddedToTheOrderedReplicationListOnlyOnce() throws IOException {
        Path list = Files.writeString(folder.resolve(".lockstepordered"), "maildir/");
        await().until(() -> api.read(".lockstepordered", NodeApi.Reading.AGREED).isPresent());
        for (DockerHost host : List.of(web1, web2)) {
            JsonNode answer = host.ask("Create", Map.of("Name", "mirror", "Opts", Map.of("ordered", "true")));
            assertThat(answer.path("Err").asString("")).isEmpty();
        }
        await().untilAsserted(() -> assertThat(list).content().isEqualTo("maildir/\n/volumes/mirror/\n"));
    }

    @Test
    void volumeCannotBeRemovedWhileAContainerOnAnotherMachineUsesIt() throws IOException {
        createWithFile("photos");
        web2.call("Mount", "photos", "a");
        assertThat(web1.refusal("Remove", "photos")).contains("a starting container on web2");

        web2.runContainer(100, "gallery", ON_DISK + "photos");
        web2.runContainer(101, null, ON_DISK + "photos/thumbnails");
        web2.runContainer(102, "of-another-volume", ON_DISK + "photos2");
        web2.runContainer(103, "on-another-disk", "8:1 /pool\\040one/volumes/photos");
        // `docker cp` makes these two calls, and reuses the mount id of the container.
        web2.call("Mount", "photos", "a");
        web2.call("Unmount", "photos", "a");
        awaitUses("photos", "container gallery on web2", "container 000000000065 on web2");
        assertThat(web1.refusal("Remove", "photos")).contains("container gallery on web2");

        web2.endContainer(100);
        web2.endContainer(101);
        web2.call("Unmount", "photos", "a");
        awaitUses("photos");
        web1.call("Remove", "photos");
    }

    @Test
    void containerThatIsStillStartingPreventsVolumeRemoval() throws IOException {
        createWithFile("queue");
        web2.call("Mount", "queue", "slow");
        web2.call("Mount", "queue", "brief");
        web2.runContainer(100, "job", ON_DISK + "queue");
        await().until(() -> uses("queue").contains("container job on web2"));
        web2.endContainer(100);
        web2.call("Unmount", "queue", "brief");
        await().until(() -> !uses("queue").contains("container job on web2"));
        assertThat(web1.refusal("Remove", "queue")).contains("a starting container on web2");

        web2.runContainer(101, "app", ON_DISK + "queue");
        awaitUses("queue", "container app on web2");
    }

    @Test
    void containerIsListedOnceEvenIfItMountsAVolumeTwice() throws IOException {
        createWithFile("twice");
        web2.call("Mount", "twice", "a");
        web2.call("Mount", "twice", "b");
        web2.runContainer(100, "app", ON_DISK + "twice/logs", ON_DISK + "twice/uploads");
        awaitUses("twice", "container app on web2");
    }

    @Test
    void restartedPluginDiscoversRunningContainers() throws IOException {
        createWithFile("found");
        web2.runContainer(100, "app", ON_DISK + "found");
        web2.start(VolumeDriver.MOUNT_PATIENCE);
        web2.send("/Plugin.Activate", "");
        awaitUses("found", "container app on web2");
    }

    @Test
    void mountedVolumeStaysInUseAfterAPluginRestart() throws IOException {
        createWithFile("state");
        web2.call("Mount", "state", "a");
        web2.runContainer(100, "app", ON_DISK + "state");
        awaitUses("state", "container app on web2");
        web2.call("Mount", "state", "never-started");

        web2.start(VolumeDriver.MOUNT_PATIENCE);
        web2.send("/Plugin.Activate", "");
        awaitUses("state", "container app on web2");
        assertThat(web2.refusal("Remove", "state")).contains("container app on web2");

        web2.endContainer(100);
        awaitUses("state");
    }

    @Test
    void mountWaitsWhileTheNodeIsDown() throws Exception {
        createWithFile("pages");
        Files.createDirectory(directory("unrecorded"));
        web1.call("Mount", "pages", "a");
        web1.setNodeDown(true);
        web1.start(VolumeDriver.MOUNT_PATIENCE);

        assertThat(web1.call("Get", "pages").at("/Volume/Name").asString()).isEqualTo("pages");
        assertThat(web1.refusal("Get", "unrecorded")).contains("there is no volume named");
        assertThat(listed(web1)).contains("pages").doesNotContain("unrecorded");
        web1.call("Unmount", "pages", "a");
        assertThat(web1.refusal("Remove", "pages")).isEqualTo("no node answers");

        int before = web1.unansweredRequests();
        Future<JsonNode> mounted = engines.submit(() -> web1.call("Mount", "pages", "b"));
        await().until(() -> web1.unansweredRequests() > before + 1);
        web1.setNodeDown(false);
        assertThat(mounted.get().has("Mountpoint")).isTrue();
        awaitUses("pages", "a starting container on web1");
    }

    @Test
    void volumeMountRequiresQuorumUnlessTheStaleStartOptionIsSet() throws IOException {
        web1.call("Create", "strict");
        web1.ask("Create", Map.of("Name", "stale", "Opts", Map.of("staleStart", "true")));
        web1.start(Duration.ofMillis(300));
        web1.loseMajority();
        assertThat(web1.refusal("Mount", "strict")).contains("is waiting for a majority");
        web1.call("Mount", "stale", "a");
        web1.setNodeDown(true);
        assertThat(web1.refusal("Mount", "strict")).isEqualTo("no node answers");
    }

    @Test
    void onlyOneMachineCopiesImageFilesIntoAnEmptyVolume() throws Exception {
        for (String volume : List.of("image1", "image2")) {
            web1.call("Create", volume);
            List<Future<Boolean>> copied =
                    engines.invokeAll(List.of(populating(web1, volume), populating(web2, volume)));
            assertThat(List.of(copied.get(0).get(), copied.get(1).get())).containsExactlyInAnyOrder(true, false);
        }
    }

    /// Copies files into the volume if it is empty, as the Docker engine does before it creates a container. The
    /// copy takes as long as several commits.
    ///
    /// @return a task that reports whether this machine copied the files
    private static Callable<Boolean> populating(DockerHost host, String volume) {
        return () -> {
            host.call("Mount", volume, "id of " + host.socket());
            Path last = directory(volume).resolve("last");
            boolean isCopied = Files.notExists(last);
            for (int i = 0; isCopied && i < 10; i++) {
                Files.writeString(directory(volume).resolve("file" + i), "text");
                var _ = api.gather("volumes/" + volume, Duration.ofMinutes(1));
            }
            Files.writeString(last, "text");
            host.call("Unmount", volume, "id of " + host.socket());
            return isCopied;
        };
    }

    @Test
    void volumeMountSucceedsEvenIfTheInitializingPeerStops() throws IOException {
        web1.call("Create", "empty");
        web1.call("Mount", "empty", "a");
        web1.close();
        web2.start(Duration.ofSeconds(15));
        long begunNanos = System.nanoTime();
        web2.call("Mount", "empty", "b");
        assertThat(Duration.ofNanos(System.nanoTime() - begunNanos)).isGreaterThan(Duration.ofSeconds(1));
    }

    @Test
    void containerDoesNotStartOnAPartialCopyOfTheImage() throws IOException {
        web1.call("Create", "large");
        web1.call("Mount", "large", "a");
        Files.writeString(directory("large").resolve("first"), "text");
        web2.start(Duration.ofSeconds(2));

        assertThat(web2.refusal("Mount", "large")).contains("web1 is still filling the volume large");

        web1.call("Unmount", "large", "a");
        web2.start(VolumeDriver.MOUNT_PATIENCE);
        web2.call("Mount", "large", "b");
        awaitUses("large", "a starting container on web2");
    }

    @Test
    void unfinishedCopyOfARemovedMachineDoesNotBlockTheVolume(@TempDir Path home) throws IOException {
        web1.call("Create", "orphan");
        // The node reports only web1 and web2 as members.
        try (DockerHost removed = new DockerHost("web3", home, folder, api)) {
            removed.call("Mount", "orphan", "a");
        }
        Files.writeString(directory("orphan").resolve("first"), "text");
        web2.call("Mount", "orphan", "b");
    }

    @Test
    void pluginReplacesAnExistingSocketFileOnlyIfItIsStale() throws IOException {
        try (DockerPlugin second = web1.another(Duration.ZERO)) {
            assertThatThrownBy(() -> second.start(web1.socket())).hasMessageEndingWith("already");
            Path file = Files.writeString(web1.socket().resolveSibling("notes"), "text");
            assertThatThrownBy(() -> second.start(file)).hasMessageContaining("is not a socket");
        }
        web1.call("List", "");
        web1.close();
        try (ServerSocketChannel killed = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            killed.bind(UnixDomainSocketAddress.of(web1.socket()));
        }
        web1.start(Duration.ZERO);
        web1.call("List", "");
    }
}
