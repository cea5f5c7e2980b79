package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.history.edit.PathEdits;
import dev.lockstep.interfaces.api.request.Route;
import dev.lockstep.interfaces.node.FatalErrors;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.ports.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A single-node cluster, including its API server, that runs in the process of the test.
public final class LoneNode implements AutoCloseable {
    private final Path folder;
    private final FatalErrors fatal = new FatalErrors();
    private final Node node;
    private final ApiServer server;
    private final HttpClient client = HttpClient.newHttpClient();

    public LoneNode(Path home) throws Exception {
        this(home, null);
    }

    public LoneNode(Path home, @Nullable HttpsConfig https) throws Exception {
        NodeConfig config = new NodeConfig(
                new NodeId("node1"),
                home.resolve("node1"),
                home.resolve("state"),
                Peers.parse("node1=127.0.0.1:" + FreePorts.next()),
                new Address("127.0.0.1", 0));
        folder = config.folder();
        node = Node.start(config, line -> {}, fatal);
        server = ApiServer.start(config.http(), https, node);
        // The raise of the format is a log entry, which must not arrive in the middle of a test.
        Awaitility.await("ready")
                .atMost(Duration.ofMinutes(1))
                .until(() -> node.isReady() && node.read(Catalog.View::format) == CommandCodec.FORMAT);
    }

    public Address address() {
        return server.address();
    }

    public PathEdits paths() {
        return node.editing().edits().paths();
    }

    public Path folder() {
        return folder;
    }

    public List<Route> routes() {
        return server.routes().all();
    }

    public HttpClient client() {
        return client;
    }

    public HttpRequest request(String path) {
        return HttpRequest.newBuilder(URI.create("http://" + server.address() + path))
                .build();
    }

    public HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return client.send(request(path), HttpResponse.BodyHandlers.ofString());
    }

    public JsonNode json(String path) throws IOException, InterruptedException {
        HttpResponse<String> answer = get(path);
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        return JsonMapper.shared().readTree(answer.body());
    }

    public HttpResponse<String> post(String path, String body) throws IOException, InterruptedException {
        return ask("POST", path, body);
    }

    public HttpResponse<String> ask(String method, String path, String body) throws IOException, InterruptedException {
        HttpRequest order = HttpRequest.newBuilder(request(path).uri())
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        return client.send(order, HttpResponse.BodyHandlers.ofString());
    }

    /// Creates a credential that is confined to a directory, and returns its secret.
    public String grant(String name, String directory) throws IOException, InterruptedException {
        HttpResponse<String> added = post(
                "/v1/access/add-everywhere",
                "{\"name\":\"%s\",\"role\":\"read\",\"path\":\"%s\"}".formatted(name, directory));
        assertThat(added.statusCode()).as(added.body()).isEqualTo(200);
        return JsonMapper.shared().readTree(added.body()).path("secret").asString();
    }

    /// Writes a file at each path, with the path as its content, and waits until the files are committed.
    public void write(String... paths) throws IOException, InterruptedException {
        for (String path : paths) {
            Files.createDirectories(folder.resolve(path).getParent());
            Files.writeString(folder.resolve(path), path);
        }
        sync();
    }

    public void delete(String... paths) throws IOException, InterruptedException {
        for (String path : paths) {
            Files.delete(folder.resolve(path));
        }
        sync();
    }

    /// Waits until all changes in the folder are committed and all commits are written to the folder. Returns
    /// a log index that includes these changes.
    public long sync() throws IOException, InterruptedException {
        return JsonMapper.shared()
                .readTree(post("/v1/sync", "{\"all\": true}").body())
                .path("index")
                .asLong();
    }

    @Override
    public void close() throws IOException {
        server.close();
        node.close();
        client.close();
        fatal.close();
    }
}
