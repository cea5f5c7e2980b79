package dev.lockstep.interfaces.volumes.kubernetes;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.function.Executable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/// A fake Kubernetes API server without controllers. It stores objects by path, and supports conflicts,
/// preconditions, finalizers and pagination with two objects per page. The claims of all namespaces are stored
/// together, under the path of the cluster-wide claim list.
final class FakeApiServer implements AutoCloseable {
    private static final int PAGE_ITEMS = 2;
    private static final Set<String> COLLECTIONS =
            Set.of("pods", "persistentvolumes", "persistentvolumeclaims", "poddisruptionbudgets");

    final KubernetesApi client;

    private final HttpServer server;
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final NavigableMap<String, ObjectNode> objects = new TreeMap<>();
    private final Map<String, Sent> scripted = new HashMap<>();
    private final Map<String, Executable> interludes = new HashMap<>();
    private int version;

    private record Sent(int status, String body) {}

    FakeApiServer(Path home) throws IOException {
        Path account = Files.createDirectories(home.resolve("account"));
        Files.writeString(account.resolve("namespace"), "lockstep");
        Files.writeString(account.resolve("token"), "token-of-the-test\n");
        server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
        server.createContext("/", this::serve);
        server.setExecutor(threads);
        server.start();
        client = new KubernetesApi(
                URI.create("http://127.0.0.1:" + server.getAddress().getPort()), account);
    }

    synchronized ObjectNode put(String path, String json) {
        ObjectNode object = (ObjectNode) JsonMapper.shared().readTree(json);
        store(path, object);
        return object;
    }

    synchronized void delete(String path) {
        objects.remove(path);
    }

    /// Returns the stored objects of a collection without copying them, so that a test can modify them.
    synchronized List<ObjectNode> all(String collection) {
        return List.copyOf(objects.subMap(collection + "/", collection + "0").values());
    }

    /// @param request the method and the path, such as `GET /api/v1/nodes/m1`
    synchronized void answerOnce(String request, int status, String body) {
        scripted.put(request, new Sent(status, body));
    }

    /// Runs `interlude` once, just before the next matching request takes effect.
    synchronized void before(String request, Executable interlude) {
        interludes.put(request, interlude);
    }

    private synchronized Executable interlude(String request) {
        Executable found = interludes.remove(request);
        return found == null ? () -> {} : found;
    }

    private void serve(HttpExchange exchange) throws IOException {
        try (exchange) {
            URI uri = exchange.getRequestURI();
            JsonNode body =
                    JsonMapper.shared().readTree(exchange.getRequestBody().readAllBytes());
            Sent sent;
            try {
                interlude(exchange.getRequestMethod() + " " + uri.getPath()).execute();
                sent = "Bearer token-of-the-test"
                                .equals(exchange.getRequestHeaders().getFirst("Authorization"))
                        ? answer(exchange.getRequestMethod(), uri, body)
                        : new Sent(401, "{}");
            } catch (Throwable failed) {
                sent = new Sent(500, JsonMapper.shared().writeValueAsString(Map.of("message", failed.toString())));
            }
            byte[] bytes = sent.body().getBytes(StandardCharsets.UTF_8);
            // Close the connection after each response. On a persistent connection, each response would wait for
            // a delayed TCP acknowledgement.
            exchange.getResponseHeaders().set("Connection", "close");
            exchange.sendResponseHeaders(sent.status(), bytes.length);
            exchange.getResponseBody().write(bytes);
        }
    }

    private synchronized Sent answer(String method, URI uri, JsonNode body) {
        String path = uri.getPath();
        String name = path.substring(path.lastIndexOf('/') + 1);
        Sent special = scripted.remove(method + " " + path);
        if (special != null) {
            return special;
        }
        if (method.equals("POST")) {
            String own = path + "/" + body.at("/metadata/name").asString();
            return objects.containsKey(own) ? new Sent(409, "{}") : store(own, (ObjectNode) body);
        }
        if (COLLECTIONS.contains(name)) {
            return page(path, uri.getQuery());
        }
        ObjectNode old = objects.get(path);
        if (old == null) {
            return new Sent(404, "{\"reason\": \"NotFound\", \"details\": {\"name\": \"" + name + "\"}}");
        }
        if (method.equals("PUT")) {
            return old.at("/metadata/resourceVersion").equals(body.at("/metadata/resourceVersion"))
                    ? store(path, (ObjectNode) body)
                    : new Sent(409, "{}");
        }
        if (method.equals("DELETE")) {
            if (!old.at("/metadata/uid").equals(body.at("/preconditions/uid"))) {
                return new Sent(409, "{}");
            }
            old.withObjectProperty("metadata").put("deletionTimestamp", "2026-12-21T13:00:00Z");
            return store(path, old);
        }
        return new Sent(200, old.toString());
    }

    private Sent page(String collection, String query) {
        List<ObjectNode> all = all(collection);
        int from = query.contains("continue=") ? Integer.parseInt(query.replaceAll(".*continue=", "")) : 0;
        int to = Math.min(from + PAGE_ITEMS, all.size());
        Map<String, Object> metadata = to < all.size() ? Map.of("continue", "" + to) : Map.of();
        return new Sent(
                200,
                JsonMapper.shared().writeValueAsString(Map.of("metadata", metadata, "items", all.subList(from, to))));
    }

    private Sent store(String path, ObjectNode object) {
        ObjectNode metadata = object.withObjectProperty("metadata").put("resourceVersion", "" + ++version);
        if (!metadata.has("uid")) {
            metadata.put("uid", "%08x-0000".formatted(version));
        }
        if (metadata.has("deletionTimestamp") && metadata.path("finalizers").isEmpty()) {
            objects.remove(path);
        } else {
            objects.put(path, object);
        }
        return new Sent(200, object.toString());
    }

    @Override
    public void close() {
        client.close();
        server.stop(0);
        threads.shutdownNow();
    }
}
