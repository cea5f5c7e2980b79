package dev.lockstep.interfaces.volumes.kubernetes;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A client for the Kubernetes API server that authenticates with the pod's service account. Each method throws
/// an `IOException` for any response that the method's comment does not mention. Thread-safe.
public final class KubernetesApi implements AutoCloseable {
    private static final Path ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final int PAGE_ITEMS = 200;

    private final URI server;
    private final Path token;
    private final String namespace;
    private final HttpClient http;

    private record Reply(String request, int status, JsonNode body) {
        JsonNode accepted() throws IOException {
            if (status >= HttpURLConnection.HTTP_MULT_CHOICE) {
                throw new IOException("the API server returned status " + status + " for " + request + ": "
                        + body.path("message").asString(""));
            }
            return body;
        }

        /// Returns whether the response says that the requested object does not exist. A proxy or an unknown
        /// resource type can also cause a 404. The body of such a response does not name the object, and this
        /// method then returns false.
        boolean isMissing(String path) {
            return status == HttpURLConnection.HTTP_NOT_FOUND
                    && path.endsWith("/" + body.at("/details/name").asString(""));
        }

        boolean isConflict() {
            return status == HttpURLConnection.HTTP_CONFLICT;
        }
    }

    /// @param account the directory with the files `token` and `namespace`, and `ca.crt` if HTTPS is used
    KubernetesApi(URI server, Path account) throws IOException {
        this.server = server;
        this.token = account.resolve("token");
        this.namespace = Files.readString(account.resolve("namespace")).strip();
        HttpClient.Builder client =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT);
        if (server.getScheme().equals("https")) {
            client.sslContext(trusting(account.resolve("ca.crt")));
        }
        this.http = client.build();
    }

    public static KubernetesApi ofPod(Map<String, String> environment) throws IOException {
        String host = environment.get("KUBERNETES_SERVICE_HOST");
        if (host == null || !Files.isDirectory(ACCOUNT)) {
            throw new IOException("this command must run in a pod with a service account: install the Helm chart as"
                    + " described in docs/kubernetes.md");
        }
        String port = environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443");
        return new KubernetesApi(
                URI.create("https://" + (host.contains(":") ? "[" + host + "]" : host) + ":" + port), ACCOUNT);
    }

    private static SSLContext trusting(Path authorities) throws IOException {
        try (InputStream in = Files.newInputStream(authorities)) {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (Certificate one : CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                store.setCertificateEntry("authority" + store.size(), one);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException unusable) {
            throw new IOException("cannot read the certificates in " + authorities, unusable);
        }
    }

    /// Returns the namespace of this pod.
    String namespace() {
        return namespace;
    }

    /// @return the object; empty only if the API server confirms that this specific object does not exist
    Optional<JsonNode> find(String path) throws IOException, InterruptedException {
        Reply reply = send("GET", path, null);
        return reply.isMissing(path) ? Optional.empty() : Optional.of(reply.accepted());
    }

    /// Reads a collection page by page, so that only the selected objects are kept in memory.
    List<JsonNode> list(String path, Predicate<JsonNode> isWanted) throws IOException, InterruptedException {
        List<JsonNode> wanted = new ArrayList<>();
        String first = path + (path.contains("?") ? "&" : "?") + "limit=" + PAGE_ITEMS;
        String next = "";
        do {
            String rest = next.isEmpty() ? "" : "&continue=" + URLEncoder.encode(next, StandardCharsets.UTF_8);
            JsonNode page = send("GET", first + rest, null).accepted();
            if (!page.has("items")) {
                throw new IOException("the API server's answer to GET " + path + " is not a list");
            }
            page.path("items").valueStream().filter(isWanted).forEach(wanted::add);
            next = page.at("/metadata/continue").asString("");
        } while (!next.isEmpty());
        return wanted;
    }

    /// @return false if an object with the same name already exists
    boolean create(String collection, Object object) throws IOException, InterruptedException {
        return write("POST", collection, object);
    }

    /// Replaces an object by compare-and-swap on its `resourceVersion`.
    ///
    /// @return false if the object has changed since it was read
    boolean replace(String path, JsonNode object) throws IOException, InterruptedException {
        return write("PUT", path, object);
    }

    /// Deletes an object. Does nothing if the object does not exist, or if the name now belongs to an object with
    /// a different uid.
    void delete(String path, String uid) throws IOException, InterruptedException {
        Reply reply = send("DELETE", path, Map.of("preconditions", Map.of("uid", uid)));
        if (!reply.isMissing(path) && !reply.isConflict()) {
            var _ = reply.accepted();
        }
    }

    /// @return false if the API server reports a conflict
    private boolean write(String method, String path, Object object) throws IOException, InterruptedException {
        Reply reply = send(method, path, object);
        if (reply.isConflict()) {
            return false;
        }
        var _ = reply.accepted();
        return true;
    }

    private Reply send(String method, String path, @Nullable Object body) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(server.resolve(path))
                .timeout(TIMEOUT)
                // The token is read for every request, because the kubelet renews it.
                .header("Authorization", "Bearer " + Files.readString(token).strip())
                .header("Content-Type", "application/json")
                .method(
                        method,
                        body == null
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(
                                        JsonMapper.shared().writeValueAsString(body)))
                .build();
        try {
            HttpResponse<byte[]> response = http.send(request, HttpResponse.BodyHandlers.ofByteArray());
            return new Reply(
                    method + " " + path,
                    response.statusCode(),
                    JsonMapper.shared().readTree(response.body()));
        } catch (JacksonException notJson) {
            throw new IOException("the API server's answer to " + method + " " + path + " is not JSON", notJson);
        } catch (IOException silent) {
            throw new IOException("the API server at " + server + " does not answer: " + silent, silent);
        }
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
