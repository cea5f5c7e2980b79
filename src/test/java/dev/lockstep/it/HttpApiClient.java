package dev.lockstep.it;

import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/// A client for the HTTP API of one node.
final class HttpApiClient {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final HttpClient client = HttpClient.newBuilder()
            .connectTimeout(PATIENCE)
            .version(HttpClient.Version.HTTP_1_1)
            .build();
    private final ObjectMapper json = new ObjectMapper();
    private final String base;

    /// @param address the address of the API, as `host:port`
    HttpApiClient(String address) {
        this.base = "http://" + address;
    }

    JsonNode status() throws IOException, InterruptedException {
        HttpResponse<String> answer = get("/v1/status");
        if (answer.statusCode() != 200) {
            throw new IOException("status answered " + answer.statusCode() + ": " + answer.body());
        }
        return json.readTree(answer.body());
    }

    boolean isReady() throws InterruptedException {
        try {
            return get("/readyz").statusCode() == 200;
        } catch (IOException e) {
            return false;
        }
    }

    /// Waits until the node's local changes are committed, as `lockstep sync` does.
    ///
    /// @param isAll whether to wait also until every node has written all changes to its folder
    HttpResponse<String> sync(boolean isAll, Duration timeout) throws IOException, InterruptedException {
        return sync("{\"all\":%b,\"timeoutMillis\":%d}".formatted(isAll, timeout.toMillis()), timeout);
    }

    /// Sends a `sync` request that first scans the whole folder, and then waits until every node has written all
    /// changes to its folder.
    HttpResponse<String> syncWithScan(Duration timeout) throws IOException, InterruptedException {
        String body = "{\"all\":true,\"scan\":true,\"timeoutMillis\":%d}".formatted(timeout.toMillis());
        return sync(body, timeout);
    }

    private HttpResponse<String> sync(String body, Duration timeout) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(base + "/v1/sync"))
                .timeout(timeout.plus(PATIENCE))
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body))
                .build();
        return client.send(request, BodyHandlers.ofString());
    }

    /// Compares the folders of all nodes, as `lockstep verify` does, and returns the report.
    ///
    /// @param isDeep whether the nodes read the content of every file again
    JsonNode verify(boolean isDeep) throws IOException, InterruptedException {
        String body = "{\"deep\":%b,\"timeoutMillis\":60000}".formatted(isDeep);
        HttpResponse<String> answer = post("/v1/verify", body, Duration.ofMinutes(2));
        return json.readTree(answer.body());
    }

    HttpResponse<String> post(String path, String body, Duration patience) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(base + path))
                .timeout(patience)
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body))
                .build();
        return client.send(request, BodyHandlers.ofString());
    }

    /// Sends a `sync` request that first scans the whole folder of this node.
    HttpResponse<String> scan(Duration timeout) throws IOException, InterruptedException {
        String body = "{\"scan\":true,\"timeoutMillis\":%d}".formatted(timeout.toMillis());
        return post("/v1/sync", body, timeout.plus(PATIENCE));
    }

    HttpResponse<String> get(String path) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(base + path))
                .timeout(PATIENCE)
                .build();
        return client.send(request, BodyHandlers.ofString());
    }

    /// @param headers alternating header names and values
    HttpResponse<byte[]> bytes(String path, String... headers) throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(base + path)).timeout(PATIENCE.multipliedBy(4));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.send(request.build(), BodyHandlers.ofByteArray());
    }

    /// @param path    the percent-encoded path of the file
    /// @param headers alternating header names and values
    HttpResponse<String> put(String path, byte[] body, String... headers) throws IOException, InterruptedException {
        return change(path, "PUT", BodyPublishers.ofByteArray(body), headers);
    }

    HttpResponse<String> delete(String path, String... headers) throws IOException, InterruptedException {
        return change(path, "DELETE", BodyPublishers.noBody(), headers);
    }

    private HttpResponse<String> change(String path, String method, HttpRequest.BodyPublisher body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(base + "/v1/files/" + path))
                .timeout(PATIENCE.multipliedBy(10))
                .method(method, body);
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.send(request.build(), BodyHandlers.ofString());
    }

    /// Returns the history of a path, with the newest revision first.
    JsonNode history(String path) throws IOException, InterruptedException {
        HttpResponse<String> answer = get("/v1/history/" + path);
        if (answer.statusCode() != 200) {
            throw new IOException("history answered " + answer.statusCode() + ": " + answer.body());
        }
        return json.readTree(answer.body());
    }

    /// @param path    the percent-encoded path of the file, optionally followed by a query string
    /// @param headers alternating header names and values
    HttpResponse<String> restore(String path, String... headers) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(base + "/v1/restore/" + path))
                .timeout(PATIENCE.multipliedBy(10))
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString("{}"));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.send(request.build(), BodyHandlers.ofString());
    }

    /// Sends a request exactly as given. An HTTP client library would validate or normalize the request target.
    ///
    /// @return the complete response, including the status line and the headers
    String raw(String method, String target) throws IOException {
        URI address = URI.create(base);
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            socket.setSoTimeout((int) PATIENCE.toMillis());
            String request = method + " " + target + " HTTP/1.1\r\nHost: " + address.getAuthority()
                    + "\r\nContent-Type: application/json\r\nContent-Length: 0\r\nConnection: close\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
