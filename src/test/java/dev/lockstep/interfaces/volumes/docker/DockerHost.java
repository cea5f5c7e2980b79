package dev.lockstep.interfaces.volumes.docker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.volumes.NodeApi;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A simulated machine that runs the plug-in. The test sends the calls of the Docker engine, and provides a fake
/// `/proc`. The machines `web1` and `web2` share one real node. A wrapper makes the node report the name of the
/// machine that calls it.
final class DockerHost implements AutoCloseable {
    private final String name;
    private final Path home;
    private final Path folder;
    private final NodeApi node;
    private final List<Throwable> defects = new CopyOnWriteArrayList<>();
    private final AtomicInteger unansweredRequests = new AtomicInteger();
    private volatile boolean isNodeDown;
    private volatile boolean hasMajority = true;
    private @Nullable DockerPlugin plugin;

    DockerHost(String name, Path parent, Path folder, NodeApi real) throws IOException {
        this.name = name;
        this.home = parent.resolve(name);
        this.folder = folder;
        this.node = renamed(real);
        // In this mount table, the folder is on a separate disk, and only a subdirectory of that disk is mounted.
        write("proc/self/mountinfo", """
                20 1 8:1 / / rw - ext4 /dev/sda1 rw
                21 20 8:2 /pool\\040one %s rw - ext4 /dev/sda2 rw
                """.formatted(folder));
        write("proc/1/cgroup", "0::/init.scope\n");
        start(VolumeDriver.MOUNT_PATIENCE);
    }

    private NodeApi renamed(NodeApi real) {
        return (NodeApi) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {NodeApi.class}, (_, method, arguments) -> {
                    if (isNodeDown) {
                        unansweredRequests.addAndGet(Thread.currentThread().isVirtual() ? 1 : 0);
                        throw new IOException("no node answers");
                    }
                    try {
                        return switch (method.getName()) {
                            case "name" -> name;
                            case "members" -> Set.of("web1", "web2");
                            case "awaitMajority" -> hasMajority;
                            default -> method.invoke(real, arguments);
                        };
                    } catch (InvocationTargetException failed) {
                        throw failed.getCause();
                    }
                });
    }

    void start(Duration patience) throws IOException {
        close();
        plugin = another(patience);
        plugin.start(socket());
    }

    /// Creates another plug-in for this machine without starting it.
    DockerPlugin another(Duration patience) {
        RunningContainers containers = new RunningContainers(home.resolve("proc"), home.resolve("docker"));
        return new DockerPlugin(node, home.resolve("run"), Optional.of(folder), containers, patience, defects::add);
    }

    Path socket() {
        return home.resolve("plugins/lockstep.sock");
    }

    void setNodeDown(boolean isDown) {
        isNodeDown = isDown;
    }

    /// Returns how often a call from the engine found that the node was down.
    int unansweredRequests() {
        return unansweredRequests.get();
    }

    void loseMajority() {
        hasMajority = false;
    }

    /// @param roots the directories that the container has mounted, each as a device number and a path on that
    ///     device
    void runContainer(int pid, @Nullable String container, String... roots) throws IOException {
        String id = "%012x".formatted(pid) + "f".repeat(52);
        if (container != null) {
            write("docker/containers/" + id + "/config.v2.json", "{\"Name\": \"/" + container + "\"}");
        }
        Files.createSymbolicLink(
                Files.createDirectories(home.resolve("proc/" + pid + "/ns")).resolve("mnt"), Path.of("mnt:" + pid));
        StringBuilder table = new StringBuilder("30 29 0:40 / / rw - overlay overlay rw\n");
        for (int i = 0; i < roots.length; i++) {
            table.append("%d 30 %s /data%d rw - ext4 none rw\n".formatted(31 + i, roots[i], i));
        }
        write("proc/" + pid + "/mountinfo", table.toString());
        write("proc/" + pid + "/cgroup", "0::/system.slice/docker-" + id + ".scope\n");
    }

    void endContainer(int pid) throws IOException {
        Files.delete(home.resolve("proc/" + pid + "/cgroup"));
    }

    private void write(String path, String text) throws IOException {
        Path file = home.resolve(path);
        Files.createDirectories(file.resolveSibling(""));
        Files.writeString(file, text);
    }

    /// Makes a plug-in call, and asserts that it succeeds.
    JsonNode call(String call, String volume, String id) throws IOException {
        JsonNode answer = ask(call, Map.of("Name", volume, "ID", id));
        assertThat(answer.has("Err")).as(answer.toString()).isFalse();
        return answer;
    }

    JsonNode call(String call, String volume) throws IOException {
        return call(call, volume, "");
    }

    /// @return the error message of the call; empty if the call succeeds
    String refusal(String call, String volume) throws IOException {
        return ask(call, Map.of("Name", volume, "ID", "refused")).path("Err").asString("");
    }

    JsonNode ask(String call, Map<String, Object> body) throws IOException {
        String answer = send("/VolumeDriver." + call, JsonMapper.shared().writeValueAsString(body));
        JsonNode json = JsonMapper.shared().readTree(answer.substring(answer.indexOf("\r\n\r\n")));
        assertThat(answer)
                .as("Podman recognizes a refusal only by its status")
                .startsWith(json.has("Err") ? "HTTP/1.1 500 " : "HTTP/1.1 200 ");
        return json;
    }

    /// Sends a raw request with an empty `Host` header, as Docker 20.10 does.
    ///
    /// @return the response, including its headers
    String send(String path, String body) throws IOException {
        try (SocketChannel engine = SocketChannel.open(UnixDomainSocketAddress.of(socket()))) {
            String request = "POST %s HTTP/1.1\r\nHost: \r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s"
                    .formatted(path, body.length(), body);
            Channels.newOutputStream(engine).write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(Channels.newInputStream(engine).readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Override
    public void close() throws IOException {
        if (plugin != null) {
            plugin.close();
            plugin = null;
        }
        assertThat(defects).isEmpty();
    }
}
