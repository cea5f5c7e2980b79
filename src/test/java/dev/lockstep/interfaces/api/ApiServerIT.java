package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.members.Peers;
import dev.lockstep.interfaces.node.FatalErrors;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.ports.FreePorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests the API of a real node over raw sockets, with the requests that browsers, broken clients and hostile
/// clients would send.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class ApiServerIT {
    private static final int SLOW_CONNECTIONS = 500;
    private static final int ANSWER_MILLIS = 20_000;

    private static final FatalErrors FATAL = new FatalErrors();

    @TempDir
    private static Path home;

    private static @Nullable Node node;
    private static @Nullable ApiServer server;
    private static int port;
    private static @Nullable WebCertificate certificate;

    @BeforeAll
    static void start() throws Exception {
        NodeId id = new NodeId("node1");
        NodeConfig config = new NodeConfig(
                id,
                home.resolve("node1"),
                home.resolve("state"),
                Peers.parse("node1=127.0.0.1:" + FreePorts.next()),
                new Address("127.0.0.1", 0));
        Node started = Node.start(config, line -> {}, FATAL);
        node = started;
        certificate = new WebCertificate(home);
        ApiServer api = ApiServer.start(config.http(), certificate.config(new Address("127.0.0.1", 0)), started);
        server = api;
        port = api.address().port();
        Awaitility.await("ready").atMost(Duration.ofMinutes(1)).until(started::isReady);
    }

    @AfterAll
    static void stop() throws Exception {
        if (server != null) {
            server.close();
        }
        if (node != null) {
            node.close();
        }
        FATAL.close();
    }

    /// An HTTP response.
    ///
    /// @param head the status line and the headers
    private record Answer(int status, String head, String body) {
        Answer notLeaking() {
            assertThat(head + body)
                    .doesNotContainIgnoringCase("jetty")
                    .doesNotContain("Exception", "\tat ", "<html", "Server:");
            return this;
        }
    }

    private static Socket connect() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), port);
    }

    private static Answer ask(String request) throws IOException {
        try (Socket socket = connect()) {
            socket.setSoTimeout(ANSWER_MILLIS);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            return answer(socket).notLeaking();
        }
    }

    private static Answer answer(Socket socket) throws IOException {
        String all = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        int end = all.indexOf("\r\n\r\n");
        assertThat(end).as("end of the headers of: %s", all).isPositive();
        return new Answer(Integer.parseInt(all.split(" ")[1]), all.substring(0, end), all.substring(end + 4));
    }

    private static String request(String method, String path, Map<String, String> headers, String body) {
        StringBuilder text = new StringBuilder(method + " " + path + " HTTP/1.1\r\nConnection: close\r\n");
        if (!headers.containsKey("Host")) {
            text.append("Host: 127.0.0.1:").append(port).append("\r\n");
        }
        headers.forEach(
                (name, value) -> text.append(name).append(": ").append(value).append("\r\n"));
        if (method.equals("POST")) {
            text.append("Content-Length: ").append(body.length()).append("\r\n");
        }
        return text + "\r\n" + body;
    }

    private static Answer get(String path) throws IOException {
        return ask(request("GET", path, Map.of(), ""));
    }

    private static Answer post(String path, String type, String body) throws IOException {
        return ask(request("POST", path, Map.of("Content-Type", type), body));
    }

    // --- who may send requests ---

    @ParameterizedTest
    @ValueSource(
            strings = {"evil.example:%d", "evil.example", "127.0.0.1.evil.example", "localhost.evil.example:%d", "[::2]"
            })
    void everyEndpointRefusesAnUnknownHostHeader(String host) throws IOException {
        for (String path : List.of("/v1/status", "/healthz", "/metrics", "/nowhere")) {
            assertThat(ask(request("GET", path, Map.of("Host", host.formatted(port)), ""))
                            .status())
                    .isBetween(400, 403);
        }
        Map<String, String> headers = Map.of("Host", host.formatted(port), "Content-Type", "application/json");
        assertThat(ask(request("POST", "/v1/sync", headers, "{}")).status()).isBetween(400, 403);
    }

    /// A request from another machine must have a credential with a sufficient role, unless the route neither
    /// shows nor changes data.
    @Test
    void otherMachinesNeedCredentialsWithTheRightRole() throws Exception {
        HttpClient client = Objects.requireNonNull(certificate).client();
        String link = ordered("link", "{\"role\":\"read\"}");
        URI page = URI.create(link).resolve("/");
        Map<String, String> none = Map.of();
        Map<String, String> reader = bearer(ordered("add", "{\"name\":\"reader\",\"role\":\"read\"}"));
        Map<String, String> writer = bearer(ordered("add", "{\"name\":\"writer\",\"role\":\"write\"}"));
        Map<String, String> admin = bearer(ordered("add", "{\"name\":\"admin\",\"role\":\"admin\"}"));
        HttpResponse<String> signedIn =
                client.send(HttpRequest.newBuilder(URI.create(link)).build(), HttpResponse.BodyHandlers.ofString());
        String cookie = signedIn.headers().firstValue("Set-Cookie").orElseThrow();
        assertThat(cookie).contains("Secure", "HttpOnly", "SameSite=Strict");
        Map<String, String> browser = Map.of("Cookie", cookie.split(";")[0]);
        Map<String, String> foreignPage = new HashMap<>(browser);
        foreignPage.put("Origin", "https://evil.example");

        record Case(String who, Map<String, String> headers, String method, String path, int status) {}
        for (Case one : List.of(
                new Case("nobody", none, "GET", "/healthz", 200),
                new Case("nobody", none, "GET", "/v1/status", 401),
                new Case("nobody", none, "GET", "/metrics", 401),
                new Case("nobody", none, "PUT", "/v1/files/x", 401),
                new Case("wrong secret", bearer("0".repeat(64)), "GET", "/v1/status", 401),
                new Case("reader", reader, "GET", "/metrics", 200),
                new Case("reader", reader, "PUT", "/v1/files/x", 403),
                new Case("reader", reader, "DELETE", "/v1/files/x", 403),
                new Case("reader", reader, "POST", "/v1/sync", 403),
                new Case("writer", writer, "POST", "/v1/sync", 200),
                new Case("writer", writer, "POST", "/v1/members/invite", 403),
                new Case("writer", writer, "POST", "/v1/access/add", 403),
                new Case("admin", admin, "POST", "/v1/deletions/resume", 200),
                new Case("browser", browser, "GET", "/v1/status", 200),
                new Case("browser", browser, "POST", "/v1/deletions/resume", 403),
                new Case("foreign page", foreignPage, "GET", "/v1/status", 403))) {
            HttpRequest.Builder request = HttpRequest.newBuilder(page.resolve(one.path()))
                    .method(
                            one.method(),
                            HttpRequest.BodyPublishers.ofString(one.method().equals("POST") ? "{}" : ""))
                    .header("Content-Type", "application/json");
            one.headers().forEach(request::header);
            HttpResponse<String> answer = client.send(request.build(), HttpResponse.BodyHandlers.ofString());
            assertThat(answer.statusCode())
                    .as("%s: %s %s", one.who(), one.method(), one.path())
                    .isEqualTo(one.status());
            assertThat(answer.headers().firstValue("WWW-Authenticate").orElse(""))
                    .startsWith(one.status() == 401 ? "Bearer " : "");
        }
        assertThat(client.send(HttpRequest.newBuilder(URI.create(link)).build(), HttpResponse.BodyHandlers.ofString())
                        .statusCode())
                .as("status for a sign-in link that was already used")
                .isEqualTo(401);
    }

    private static Map<String, String> bearer(String secret) {
        return Map.of("Authorization", "Bearer " + secret);
    }

    private static String ordered(String what, String body) throws IOException {
        Answer answer = post("/v1/access/" + what, "application/json", body);
        assertThat(answer.status()).as(answer.body()).isEqualTo(200);
        return JsonMapper.shared().readTree(answer.body()).path("command").asString();
    }

    @Test
    void loopbackHostNamesAreAllowedWithAnyPort() throws IOException {
        for (String host :
                List.of("127.0.0.1:" + port, "localhost:" + port, "LOCALHOST:8080", "[::1]:1", "localhost")) {
            assertThat(ask(request("GET", "/healthz", Map.of("Host", host), "")).status())
                    .isEqualTo(200);
        }
    }

    @Test
    void requestWithoutHostHeaderIsRefused() throws IOException {
        assertThat(ask("GET /v1/status HTTP/1.1\r\nConnection: close\r\n\r\n").status())
                .isEqualTo(400);
        assertThat(ask("GET /v1/status HTTP/1.0\r\n\r\n").status()).isEqualTo(403);
        assertThat(ask("GET /v1/status HTTP/1.1\r\nConnection: close\r\nHost:\r\n\r\n")
                        .status())
                .isBetween(400, 403);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"http://evil.example", "null", "https://127.0.0.1:%d", "http://127.0.0.1:1", "http://localhost"})
    void requestFromForeignOriginIsRefused(String origin) throws IOException {
        Map<String, String> headers = Map.of("Origin", origin.formatted(port), "Content-Type", "application/json");
        assertThat(ask(request("GET", "/v1/status", headers, "")).status()).isEqualTo(403);
        assertThat(ask(request("POST", "/v1/deletions/resume", headers, "{}")).status())
                .isEqualTo(403);
    }

    @ParameterizedTest
    @CsvSource({
        "none,        navigate, /,          200",
        "same-origin, cors,     /v1/status, 200",
        "cross-site,  navigate, /,          200",
        "cross-site,  navigate, /v1/status, 403",
        "cross-site,  no-cors,  /v1/status, 403",
        "same-site,   no-cors,  /healthz,   403"
    })
    void crossSiteRequestsAreRefusedExceptLinksToTheDashboard(String site, String mode, String path, int status)
            throws IOException {
        Answer answer = ask(request("HEAD", path, Map.of("Sec-Fetch-Site", site, "Sec-Fetch-Mode", mode), ""));
        assertThat(answer.status()).isEqualTo(status);
        assertThat(answer.head()).contains("Cross-Origin-Resource-Policy: same-origin");
    }

    @Test
    void sameOriginRequestIsAllowed() throws IOException {
        Map<String, String> headers = Map.of("Origin", "http://127.0.0.1:" + port);
        assertThat(ask(request("GET", "/v1/status", headers, "")).status()).isEqualTo(200);
    }

    /// A web page can send these content types to another origin without a preflight request.
    @ParameterizedTest
    @ValueSource(
            strings = {
                "text/plain",
                "application/x-www-form-urlencoded",
                "multipart/form-data; boundary=x",
                "application/jsonp",
                "text/plain; x=application/json"
            })
    void postWithNonJsonContentTypeIsRefused(String type) throws IOException {
        assertThat(post("/v1/deletions/resume", type, "{}").status()).isEqualTo(415);
    }

    @Test
    void postWithoutContentTypeIsRefused() throws IOException {
        assertThat(ask(request("POST", "/v1/sync", Map.of(), "{}")).status()).isEqualTo(415);
    }

    // --- which requests are accepted ---

    @ParameterizedTest
    @ValueSource(strings = {"OPTIONS", "TRACE", "PUT", "DELETE", "PATCH", "CONNECT", "BREW"})
    void unsupportedMethodsAreRefused(String method) throws IOException {
        Answer answer = ask(request(method, "/v1/status", Map.of("Cookie", "secret"), ""));
        assertThat(answer.status()).isBetween(400, 501);
        assertThat(answer.body()).doesNotContain("secret", "commitIndex");
        assertThat(answer.head()).doesNotContain("Access-Control-Allow");
    }

    /// RFC 9110, section 13.1: `If-Match` uses the strong comparison, and `If-None-Match` uses the weak
    /// comparison. No request in this test overwrites the file.
    @Test
    void conditionalHeadersAreEvaluatedAccordingToRfc9110() throws IOException {
        Answer made = ask(request("PUT", "/v1/files/conditional", Map.of(), ""));
        assertThat(made.status()).as(made.body()).isEqualTo(201);
        String tag = made.head().replaceAll("(?s).*ETag: (\\S+).*", "$1");
        String other = "\"1.7\"";
        for (String known :
                List.of(tag, "W/" + tag, other + " , W/" + tag, "*", other + "\r\nIf-None-Match: W/" + tag)) {
            Map<String, String> unless = Map.of("If-None-Match", known);
            assertThat(status("PUT", unless)).as(known).isEqualTo(412);
            assertThat(status("DELETE", unless)).as(known).isEqualTo(412);
            assertThat(status("GET", unless)).as(known).isEqualTo(304);
        }
        for (String stale : List.of(other, "W/" + tag, tag.replace("\"", ""), "")) {
            Map<String, String> only = Map.of("If-Match", stale);
            assertThat(status("PUT", only)).as(stale).isEqualTo(412);
            assertThat(status("DELETE", only)).as(stale).isEqualTo(412);
            assertThat(status("GET", only)).as(stale).isEqualTo(412);
        }
        for (String fitting : List.of(tag, "*", other + "," + tag, other + "\r\nIf-Match: " + tag)) {
            assertThat(status("GET", Map.of("If-Match", fitting))).as(fitting).isEqualTo(200);
        }
        assertThat(status("GET", Map.of("If-None-Match", other))).isEqualTo(200);
        assertThat(status("DELETE", Map.of("If-Match", other + "\r\nIf-Match: " + tag)))
                .isEqualTo(204);
    }

    private static int status(String method, Map<String, String> headers) throws IOException {
        return ask(request(method, "/v1/files/conditional", headers, "")).status();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "POST  | /v1/files/x         | GET, HEAD, PUT, DELETE",
                "PUT   | /v1/list/x          | GET, HEAD",
                "PATCH | /v1/status          | GET, HEAD",
                "POST  | /v1/status          | GET, HEAD",
                "POST  | /probe.js           | GET, HEAD",
                "GET   | /v1/sync            | POST",
                "PUT   | /v1/members/invite  | POST",
                "GET   | /v1/restore/x       | POST",
            })
    void responseToUnsupportedMethodListsTheAllowedMethods(String method, String path, String allowed)
            throws IOException {
        Answer answer = ask(request(method, path, Map.of("Content-Type", "application/json"), ""));
        assertThat(answer.status()).isEqualTo(405);
        assertThat(answer.head()).containsPattern("(?m)^Allow: " + allowed + "\r?$");
    }

    /// The path has 4095 bytes, and each byte takes three characters in the URL. The request also has 4.5 KB of
    /// headers, to show that enough space remains for a browser's cookies.
    @Test
    void nonAsciiPathOfMaximumLengthIsAccepted() throws IOException {
        String longest = ("%E6%96%87".repeat(85) + "/").repeat(15) + "%E6%96%87".repeat(85);
        Map<String, String> beside = Map.of("Cookie", "c=" + "x".repeat(4000), "User-Agent", "u".repeat(500));
        Answer made = ask(request("PUT", "/v1/files/" + longest, beside, ""));
        assertThat(made.status()).as(made.body()).isEqualTo(201);
        Map<String, String> condition = new HashMap<>(beside);
        condition.put("If-Match", made.head().replaceAll("(?s).*ETag: (\\S+).*", "$1"));
        for (String resource : List.of("history", "trace", "ignored", "files")) {
            assertThat(ask(request("GET", "/v1/" + resource + "/" + longest, condition, ""))
                            .status())
                    .as(resource)
                    .isEqualTo(200);
        }
        assertThat(ask(request("DELETE", "/v1/files/" + longest, condition, "")).status())
                .isEqualTo(204);
        Answer tooLong = get("/v1/files/" + longest + "/" + longest + "/" + longest);
        assertThat(tooLong.status()).isEqualTo(414);
        assertThat(tooLong.body()).contains("32768 bytes");
    }

    @Test
    void dashboardFilesAreServedWithAStrictContentSecurityPolicy() throws IOException {
        Answer answer = get("/probe.js");
        assertThat(answer.status()).isEqualTo(200);
        assertThat(answer.head())
                .contains("Content-Type: text/javascript", "script-src 'self'", "X-Content-Type-Options: nosniff");
        assertThat(answer.body()).contains("export const probe");
        String tag = answer.head().replaceAll("(?s).*ETag: (\\S+).*", "$1");
        assertThat(ask(request("GET", "/probe.js", Map.of("If-None-Match", tag), ""))
                        .status())
                .isEqualTo(304);
        for (String path : List.of("/probe", "/../dashboard/probe.js", "/dashboard/probe.js", "/logback.xml")) {
            assertThat(get(path).status()).as(path).isBetween(400, 404);
        }
    }

    @Test
    void clusterEndpointSummarizesClusterHealthInOneSentence() throws IOException {
        var cluster = JsonMapper.shared().readTree(get("/v1/cluster").body());
        assertThat(cluster.path("verdict").path("title").asString()).startsWith("node1 is ");
        assertThat(cluster.path("nodes").get(0).path("why").asString()).isEqualTo("in step");
    }

    /// Opens the event stream.
    ///
    /// @param headers additional header lines that each end with a line break, or an empty string
    private static Socket listen(String headers) throws IOException {
        Socket socket = connect();
        socket.setSoTimeout(ANSWER_MILLIS);
        String head = "GET /v1/events HTTP/1.1\r\nHost: 127.0.0.1:" + port + "\r\n" + headers + "\r\n";
        socket.getOutputStream().write(head.getBytes(StandardCharsets.ISO_8859_1));
        return socket;
    }

    private static String lineWith(BufferedReader lines, String wanted) throws IOException {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.contains(wanted)) {
                return line;
            }
        }
        throw new AssertionError("the stream ended without a line that contains: " + wanted);
    }

    private static BufferedReader lines(Socket socket) throws IOException {
        return new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
    }

    @Test
    void listingReportsFileCountAndSizeOfSubdirectories() throws IOException {
        Files.createDirectories(home.resolve("node1/listed/deep/deeper"));
        Files.writeString(home.resolve("node1/listed/deep/one"), "12345");
        Files.writeString(home.resolve("node1/listed/deep/deeper/two"), "1234567");
        Files.createDirectories(home.resolve("node1/listed/empty"));
        Awaitility.await("listed").atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            JsonNode entries =
                    JsonMapper.shared().readTree(get("/v1/list/listed").body()).path("entries");
            assertThat(entries).hasSize(2);
            JsonNode deep = entries.get(0);
            assertThat(deep.path("files").asInt()).isEqualTo(2);
            assertThat(deep.path("size").asInt()).isEqualTo(12);
            assertThat(deep.path("node").asString()).isEqualTo("node1");
            assertThat(deep.path("modified").isString()).isTrue();
            assertThat(entries.get(1).path("files").asInt(-1)).isZero();
            assertThat(entries.get(1).path("node").isNull()).isTrue();
        });
    }

    @Test
    void eventStreamDeliversMissedCommitsAfterAReconnect() throws IOException {
        String id;
        try (Socket socket = listen("")) {
            BufferedReader events = lines(socket);
            assertThat(lineWith(events, "event: ")).isEqualTo("event: cluster");
            Files.writeString(home.resolve("node1/newcomer"), "text");
            assertThat(lineWith(events, "newcomer"))
                    .contains("\"what\":\"created\",\"path\":\"newcomer\",\"from\":null,\"count\":1,\"bytes\":4");
            id = lineWith(events, "id: ").substring("id: ".length());
        }
        Files.delete(home.resolve("node1/newcomer"));
        try (Socket socket = listen("Last-Event-ID: " + id + "\r\n")) {
            assertThat(lineWith(lines(socket), "newcomer")).contains("\"what\":\"deleted\"");
        }
    }

    @Test
    void responseToHeadRequestHasNoBody() throws IOException {
        Answer answer = ask(request("HEAD", "/v1/status", Map.of(), ""));
        assertThat(answer.status()).isEqualTo(200);
        assertThat(answer.body()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/v1",
                "/v1/",
                "/v1/statu",
                "/v1/status/",
                "/v2/status",
                "/../../etc/passwd",
                "/%2e%2e/%2e%2e/etc/passwd",
                "/..%5c..%5cetc",
                "/v1/status%00",
                "/v1/status;x=y",
                "//v1/status",
                "/%c0%ae%c0%ae/x",
                "/%zz"
            })
    void unknownPathsAreRefused(String path) throws IOException {
        assertThat(get(path).status()).isIn(400, 404);
        assertThat(post(path, "application/json", "{}").status()).isIn(400, 404);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{", "nonsense", "{\"timeoutMillis\":}", "{} {", "\u0000"})
    void malformedBodyIsRefused(String body) throws IOException {
        assertThat(post("/v1/members/replace", "application/json", body).status())
                .isEqualTo(400);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{}", "[]", "1", "null", "{\"node\":1}", "{\"node\":\"../x\"}", "{\"node\":\"node9\"}"})
    void memberReplacementRequiresAValidMemberName(String body) throws IOException {
        assertThat(post("/v1/members/replace", "application/json", body).status())
                .isIn(400, 409);
    }

    @Test
    void deeplyNestedJsonIsRefused() throws IOException {
        assertThat(post("/v1/sync", "application/json", "[".repeat(60_000)).status())
                .isEqualTo(400);
    }

    @Test
    void largeBodyIsRefused() throws IOException {
        String announced = "POST /v1/sync HTTP/1.1\r\nHost: 127.0.0.1:" + port
                + "\r\nContent-Type: application/json\r\nContent-Length: " + (1L << 30) + "\r\n\r\n";
        try (Socket socket = connect()) {
            socket.setSoTimeout(ANSWER_MILLIS);
            OutputStream out = socket.getOutputStream();
            out.write(announced.getBytes(StandardCharsets.ISO_8859_1));
            out.write(" ".repeat((64 << 10) + 1).getBytes(StandardCharsets.ISO_8859_1));
            out.flush();
            byte[] start = socket.getInputStream().readNBytes("HTTP/1.1 413".length());
            assertThat(new String(start, StandardCharsets.ISO_8859_1)).isEqualTo("HTTP/1.1 413");
        }
    }

    @Test
    void largeHeadersAreRefused() throws IOException {
        try (Socket socket = connect()) {
            socket.setSoTimeout(ANSWER_MILLIS);
            String head = "GET /v1/status HTTP/1.1\r\nHost: 127.0.0.1:" + port + "\r\nX: " + "x".repeat(33_000);
            socket.getOutputStream().write(head.getBytes(StandardCharsets.ISO_8859_1));
            byte[] start = socket.getInputStream().readNBytes("HTTP/1.1 431".length());
            assertThat(new String(start, StandardCharsets.ISO_8859_1)).isEqualTo("HTTP/1.1 431");
        }
        assertThat(get("/" + "x".repeat(33_000)).status()).isEqualTo(414);
    }

    /// Half of the connections stop sending in the middle of the headers, and the other half in the middle of the
    /// body.
    @Test
    void slowConnectionsDoNotBlockOtherRequests() throws Exception {
        List<Socket> slow = new ArrayList<>();
        try {
            for (int i = 0; i < SLOW_CONNECTIONS; i++) {
                Socket socket = connect();
                slow.add(socket);
                String part = i % 2 == 0
                        ? "GET /v1/status HTTP/1.1\r\nHo"
                        : request("POST", "/v1/sync", Map.of("Content-Type", "application/json"), " ".repeat(9))
                                        .stripTrailing()
                                + "\r\n\r\n {";
                socket.getOutputStream().write(part.getBytes(StandardCharsets.ISO_8859_1));
            }
            Files.writeString(home.resolve("node1").resolve("meanwhile"), "x");
            assertThat(get("/healthz").status()).isEqualTo(200);
            assertThat(post("/v1/sync", "application/json", "{\"all\":true}").status())
                    .isEqualTo(200);
            assertThat(get("/v1/status").body()).contains("\"entries\":");
        } finally {
            for (Socket socket : slow) {
                socket.close();
            }
        }
    }

    // --- responses ---

    @Test
    void responseHeadersForbidFramingMimeSniffingAndCaching() throws IOException {
        for (String path : List.of("/v1/status", "/healthz", "/nowhere")) {
            assertThat(get(path).head())
                    .contains("X-Content-Type-Options: nosniff", "frame-ancestors 'none'", "Cache-Control: no-store");
        }
    }

    @Test
    void statusContainsTheDocumentedFields() throws IOException {
        Answer answer = get("/v1/status");
        assertThat(answer.head()).contains("application/json");
        var status = JsonMapper.shared().readTree(answer.body());
        assertThat(status.propertyNames())
                .contains(
                        "node",
                        "role",
                        "leader",
                        "term",
                        "commitIndex",
                        "appliedIndex",
                        "placedIndex",
                        "pending",
                        "unplaceable",
                        "unsupported",
                        "conflicts",
                        "watch",
                        "inSync",
                        "peers");
        assertThat(status.path("role").asString()).isEqualTo("leader");
        assertThat(get("/readyz").status()).isEqualTo(200);
    }

    /// The metrics must follow version 0.0.4 of the Prometheus text format.
    @Test
    void metricsAreWellFormed() throws IOException {
        Answer answer = get("/metrics");
        assertThat(answer.status()).isEqualTo(200);
        assertThat(answer.head()).contains("text/plain");
        Pattern sample = Pattern.compile("[a-z_]+(\\{[a-z_]+=\"[^\"]*\"(,[a-z_]+=\"[^\"]*\")*})? -?[0-9.E+-]+");
        Pattern comment = Pattern.compile("# (HELP [a-z_]+ .+|TYPE [a-z_]+ (gauge|counter|histogram))");
        assertThat(answer.body().lines().filter(line -> !line.isBlank()))
                .allMatch(line ->
                        sample.matcher(line).matches() || comment.matcher(line).matches());
        for (String name : List.of(
                "leader",
                "quorum",
                "in_sync",
                "commit_index",
                "applied_index",
                "placed_index",
                "pending_changes",
                "unplaceable_entries",
                "conflict_copies",
                "watched_directories",
                "watch_degraded",
                "free_bytes")) {
            assertThat(answer.body()).containsPattern("(?m)^lockstep_" + name + " ");
        }
        assertThat(answer.body()).containsPattern("(?m)^lockstep_leader 1.0$");
        for (String stage : List.of("read", "agreed", "placed")) {
            assertThat(answer.body())
                    .containsPattern("(?m)^lockstep_stage_seconds_bucket\\{stage=\"" + stage + "\",le=\"\\+Inf\"} ");
        }
    }
}
