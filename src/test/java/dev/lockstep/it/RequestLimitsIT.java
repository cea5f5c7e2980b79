package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Clients exhaust each limit of the API, on a node with a heap of 112 MB. The node must refuse the excess
/// requests and continue to replicate.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class RequestLimitsIT {
    private static final int CLIENTS = 1_000;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static @Nullable LocalCluster started;

    private final List<Socket> clients = new ArrayList<>();

    @BeforeAll
    static void plan() throws IOException {
        started = LocalCluster.planned(2);
    }

    @BeforeEach
    void start() throws IOException {
        cluster().startAll();
    }

    @AfterEach
    void disconnect() throws IOException {
        for (Socket client : clients) {
            client.close();
        }
    }

    @AfterAll
    static void stop() throws IOException {
        cluster().close();
    }

    private static LocalCluster cluster() {
        return Objects.requireNonNull(started);
    }

    private static Node node() {
        return cluster().node(1);
    }

    /// Opens a connection that sends the text, and then neither sends nor reads anything more.
    private Socket stall(String text) throws IOException {
        Socket client = new Socket();
        clients.add(client);
        client.setReceiveBufferSize(4096);
        client.setSoTimeout((int) PATIENCE.toMillis());
        client.connect(new InetSocketAddress(
                InetAddress.getLoopbackAddress(),
                URI.create("http://" + node().http()).getPort()));
        send(client, text);
        return client;
    }

    private static void send(Socket client, String text) throws IOException {
        client.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    }

    private static String head(String request, String... fields) {
        return request + " HTTP/1.1\r\nHost: localhost\r\n"
                + Stream.of(fields).map(field -> field + "\r\n").collect(Collectors.joining()) + "\r\n";
    }

    private static int status(Socket client) throws IOException {
        String line = new String(client.getInputStream().readNBytes("HTTP/1.1 200".length()), StandardCharsets.UTF_8);
        assertThat(line).as(node().logTail()).startsWith("HTTP/1.1 ");
        return Integer.parseInt(line.substring("HTTP/1.1 ".length()));
    }

    private static void assertReplicates() throws Exception {
        String text = UUID.randomUUID().toString();
        Files.writeString(node().folder().resolve("alive"), text);
        assertThat(node().httpApi().sync(true, PATIENCE).statusCode())
                .as(node().logTail())
                .isEqualTo(200);
        assertThat(cluster().node(2).folder().resolve("alive")).hasContent(text);
    }

    @ParameterizedTest
    @CsvSource({"PUT /v1/files/upload, 1000000, 40000", "POST /v1/sync, 65000, 64000"})
    void slowRequestBodiesCannotExhaustTheHeap(String request, int length, int sent) throws Exception {
        Set<Integer> statuses = new TreeSet<>();
        for (int i = 0; i < CLIENTS; i++) {
            Socket client = stall(head(
                    request, "Content-Type: application/json", "Content-Length: " + length, "Expect: 100-continue"));
            int status = status(client);
            statuses.add(status);
            if (status == 100) {
                send(client, " ".repeat(sent));
            }
        }

        assertThat(statuses).containsExactly(100, 503);
        assertReplicates();
        disconnect();
        Await.until(
                "uploads work again",
                PATIENCE,
                () -> node().httpApi().put("again", new byte[100_000]).statusCode() / 100 == 2);
    }

    @Test
    void slowDownloadsCannotExhaustTheHeap() throws Exception {
        Shell.in(node().folder(), "head -c 6000000 /dev/urandom > download");
        assertReplicates();
        Set<Integer> statuses = new TreeSet<>();
        for (int i = 0; i < CLIENTS; i++) {
            statuses.add(status(stall(head("GET /v1/files/download", "Range: bytes=1-"))));
        }

        assertThat(statuses).containsExactly(206, 503);
        assertReplicates();
    }

    @Test
    void stalledClientsDoNotExhaustTheHeapWithLargeResponses() throws Exception {
        Path many = Files.createDirectories(node().folder().resolve("many"));
        for (int i = 0; i < 2_000; i++) {
            Files.createFile(many.resolve("x".repeat(240) + i));
        }
        assertReplicates();
        for (int i = 0; i < 60; i++) {
            for (String address : List.of("list/many", "journal?limit=10000", "search?q=x&limit=1000")) {
                stall(head("GET /v1/" + address));
            }
        }
        for (Socket client : clients) {
            assertThat(status(client)).isIn(200, 503);
        }

        assertReplicates();
    }

    @Test
    void longOrNumerousHeadersDoNotExhaustTheHeap() throws Exception {
        String begun = "GET /healthz HTTP/1.1\r\nHost: localhost\r\n";
        assertThat(status(stall(begun + "a:b\r\n".repeat(6_000)))).isEqualTo(431);
        for (int i = 1; i < CLIENTS; i++) {
            // Each connection sends one complete request, followed by a second request whose headers never end.
            assertThat(status(
                            stall(begun + "Accept: a\r\n\r\n" + begun + "Accept: b\r\nCookie: " + "c".repeat(32_000))))
                    .isEqualTo(200);
        }

        assertReplicates();
    }

    @Test
    void nodeKeepsAtMost64InterruptedUploads() throws Exception {
        int kept = 0;
        for (int i = 0; i < 80; i++) {
            String name = "a-broken-upload-" + i;
            Socket client = stall(head("PUT /v1/files/broken", "Lockstep-Upload: " + name, "Content-Length: 1000000")
                    + "x".repeat(40_000));
            Await.until("the node has the beginning", PATIENCE, () -> hasBeginning(name));
            client.shutdownOutput();
            byte[] _ = client.getInputStream().readAllBytes();
            kept += hasBeginning(name) ? 1 : 0;
        }

        assertThat(kept).isEqualTo(64);
        assertThat(status(stall(head(
                        "PUT /v1/files/broken",
                        "Lockstep-Upload: a-broken-upload-79",
                        "Lockstep-Offset: 40000",
                        "Content-Length: 960000"))))
                .isEqualTo(400);
        assertReplicates();
    }

    private static boolean hasBeginning(String upload) throws Exception {
        return node().httpApi().get("/v1/uploads/" + upload).body().contains("40000");
    }

    @Test
    void overlyLongOrDeepPathsAreRefused() throws Exception {
        node().httpApi().put("moved", new byte[1]);
        Map<String, Integer> targets = new LinkedHashMap<>();
        targets.put("d/".repeat(30_000) + "x", 400);
        targets.put(("d".repeat(200) + "/").repeat(200) + "x", 400);
        targets.put(("d".repeat(200) + "/").repeat(21) + "x", 409);
        targets.put("d/".repeat(2_047) + "x", 409);
        targets.put("d/".repeat(Effort.of(60, 255)) + "x", 204);

        for (Map.Entry<String, Integer> target : targets.entrySet()) {
            HttpResponse<String> answer =
                    node().httpApi().post("/v1/move/moved", "{\"to\":\"" + target.getKey() + "\"}", PATIENCE);
            assertThat(answer.statusCode()).as(answer.body()).isEqualTo(target.getValue());
        }

        assertReplicates();
        assertThat(node().httpApi().get("/v1/search?q=d+x").statusCode()).isEqualTo(200);
        Set<Integer> statuses = new LinkedHashSet<>();
        Await.untilAsserted("the tree is deleted", PATIENCE, () -> {
            statuses.add(status(stall(head("DELETE /v1/directories/d"))));
            assertThat(statuses).as(node().logTail()).contains(204);
        });
        assertReplicates();
    }
}
