package dev.lockstep.interfaces.cli.client;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.interfaces.api.json.RecordJson;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.config.FolderSwitch;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import dev.lockstep.interfaces.node.status.NodeStatus;
import dev.lockstep.interfaces.node.status.Severity;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/// Sends requests to the API of one node.
public final class ApiClient {
    /// How much longer the client waits than the timeout that it sends to the node. After that timeout, the node
    /// still needs time to check which peers are alive and to collect late replies.
    public static final Duration GATHER_MARGIN = Duration.ofSeconds(30);
    /// The maximum number of entries that a node returns in one response.
    public static final int LIST_PAGE = 10_000;

    private static final List<Address> USUAL =
            List.of(new Address("127.0.0.1", 9001), new Address("127.0.0.1", 9002), new Address("127.0.0.1", 9003));
    private static final Pattern URL = Pattern.compile("^http://|/$");
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(30);
    /// The timeout for downloads is long because the node may first have to fetch the content from another node.
    private static final Duration OPEN_TIMEOUT = Duration.ofMinutes(10);

    private static final Duration RETRY = Duration.ofMillis(500);

    private static final String JSON = "Content-Type: application/json\r\n";

    private final Address address;
    private final SocketAddress node;

    /// The response to a request. Reading the body of an error response throws [Refused], so that no command can
    /// mistake an error for data.
    public static final class Answer {
        private final int statusCode;
        private final Bytes bytes;
        private final String body;
        private final String revision;
        private final String cluster;

        private Answer(int statusCode, Bytes bytes, String revision, String cluster) {
            this.statusCode = statusCode;
            this.bytes = bytes;
            this.body = bytes.toUtf8();
            this.revision = revision;
            this.cluster = cluster;
        }

        Bytes bytes() throws Refused {
            requireSuccess();
            return bytes;
        }

        /// Returns the revision of the downloaded file, or an empty string if the body is not a file.
        String revision() {
            return revision;
        }

        /// Returns the id of the cluster, which only the responses of the change feed contain.
        String cluster() {
            return cluster;
        }

        public int statusCode() {
            return statusCode;
        }

        public <T extends Record> T as(Class<T> type) throws IOException {
            return RecordJson.read(parse(this), type);
        }

        public String text() throws Refused {
            requireSuccess();
            return body;
        }

        /// Throws [Refused] if the response is an error. A timeout response (504) does not count as an error
        /// if its body is a progress report, as with `sync`. The caller can then print that report.
        public void requireSuccess() throws Refused {
            boolean isReport = statusCode == HttpURLConnection.HTTP_GATEWAY_TIMEOUT
                    && tree(body).has("done");
            if (statusCode >= HttpURLConnection.HTTP_MULT_CHOICE && !isReport) {
                throw refusal();
            }
        }

        /// Throws a plain [IOException] for any error, so that the command exits with status 1.
        public Answer orFail() throws IOException {
            if (statusCode != HttpURLConnection.HTTP_OK) {
                throw new IOException(refusal().getMessage());
            }
            return this;
        }

        /// Converts this response into an exception, for a status code that the caller does not expect.
        public Refused refusal() {
            return new Refused(statusCode, body);
        }
    }

    /// Signals that the node responded with an error. The message is the reason that the node gave.
    public static final class Refused extends IOException {
        private final int statusCode;
        private final String body;

        private Refused(int statusCode, String body) {
            this.statusCode = statusCode;
            this.body = body;
        }

        @Override
        public String getMessage() {
            String reason = read(body, Responses.Failure.class).error();
            return reason.isEmpty() ? "the node responded with HTTP status " + statusCode : reason;
        }

        public String body() {
            return body;
        }

        public int statusCode() {
            return statusCode;
        }
    }

    /// Connects to a node that responds. Different calls may connect to different nodes.
    @FunctionalInterface
    public interface Connection {
        ApiClient open() throws IOException, InterruptedException;

        /// Sends a GET request like [ApiClient#patiently], but also keeps retrying while no node responds.
        default Answer patiently(String path) throws InterruptedException {
            for (boolean isTold = false; ; isTold = true) {
                try {
                    return open().patiently(path);
                } catch (IOException silent) {
                    pause(silent, isTold);
                }
            }
        }
    }

    private record OpenAnswer(int statusCode, HttpCall body) {}

    private ApiClient(Address address, SocketAddress node) {
        this.address = address;
        this.node = node;
    }

    /// Creates a client for a TCP address. No connection is opened until the first request.
    public static ApiClient at(Address address) {
        return new ApiClient(address, new InetSocketAddress(address.host(), address.port()));
    }

    /// Creates a client for a Unix socket.
    ///
    /// @param socket the API socket of the node
    /// @param address the TCP address of the same node, which is shown in messages
    static ApiClient at(Path socket, Address address) {
        return new ApiClient(address, UnixDomainSocketAddress.of(socket));
    }

    /// Signals that no node responds. The message has two parts: `fact` describes the problem, and `wayOut` tells
    /// the user how to fix it.
    public static final class Unreachable extends IOException {
        private final String fact;
        private final String wayOut;

        Unreachable(String fact, String wayOut) {
            super(fact + "; " + wayOut);
            this.fact = fact;
            this.wayOut = wayOut;
        }

        public String fact() {
            return fact;
        }

        public String wayOut() {
            return wayOut;
        }
    }

    /// Connects to the first node that responds.
    ///
    /// @param given the address of the node, or null to search for a node on this machine
    /// @param data the data directory of a demo, or null for the default directory
    /// @param config the configuration file of the node, or null to accept any node
    public static ApiClient connect(@Nullable String given, @Nullable Path data, @Nullable Path config)
            throws IOException {
        List<Candidate> candidates = candidates(given, data, config);
        for (Candidate candidate : candidates) {
            ApiClient client = candidate.connect();
            if (client != null) {
                return client;
            }
        }
        throw unreachable(candidates, wayOut(given, data, config));
    }

    /// Connects to all nodes on this machine that respond, or only to the node that the arguments select.
    ///
    /// @return at least one client
    static List<ApiClient> connectAll(@Nullable String given, @Nullable Path data, @Nullable Path config)
            throws IOException {
        List<Candidate> candidates = candidates(given, data, config);
        List<ApiClient> answering = new ArrayList<>();
        for (Candidate candidate : candidates) {
            ApiClient client = candidate.connect();
            if (client != null) {
                answering.add(client);
            }
        }
        if (answering.isEmpty()) {
            throw unreachable(candidates, wayOut(given, data, config));
        }
        return answering;
    }

    private static List<Candidate> candidates(@Nullable String given, @Nullable Path data, @Nullable Path config)
            throws IOException {
        String named = given != null ? given : System.getenv("LOCKSTEP_API");
        if (named != null) {
            // Accept a URL too, because users copy the address from the node's log or from a browser.
            return List.of(Candidate.named(Address.typed(URL.matcher(named).replaceAll(""), USUAL.getFirst())));
        }
        if (config != null) {
            return List.of(Candidate.configured(config));
        }
        List<Candidate> announced = Candidate.announced(data == null ? Path.of("data") : data);
        if (data != null && announced.isEmpty()) {
            throw new IOException("no demo nodes have run in "
                    + data.toAbsolutePath().normalize() + ". Use the same --data directory as for `lockstep demo`");
        }
        Path usual = Candidate.usualConfiguration();
        boolean isNamed = System.getenv("LOCKSTEP_CONFIG") != null;
        if (announced.isEmpty() && (isNamed || Files.isReadable(usual))) {
            return List.of(Candidate.configured(usual));
        }
        return announced.isEmpty() ? USUAL.stream().map(Candidate::usual).toList() : announced;
    }

    private static Unreachable unreachable(List<Candidate> candidates, String wayOut) {
        Optional<String> reason = candidates.size() == 1 ? candidates.getFirst().lastWords() : Optional.empty();
        return new Unreachable(
                "no node answers at "
                        + candidates.stream()
                                .map(candidate -> candidate.address().toString())
                                .collect(Collectors.joining(", ")),
                reason.orElse(wayOut));
    }

    private static String wayOut(@Nullable String given, @Nullable Path data, @Nullable Path config) {
        if (given != null) {
            return "check that the address is correct and that the node is running";
        }
        if (data != null) {
            return "start the demo: lockstep demo --data " + data;
        }
        FolderSwitch wanted = new FolderSwitch(config == null ? Candidate.usualConfiguration() : config);
        if (wanted.isOff()) {
            return wanted.wayOut();
        }
        if (config != null && Folders.isFurther(config, Candidate.usualConfiguration())) {
            return "start the node: lockstep folders start " + Folders.name(config);
        }
        String start = InstalledService.howToStart();
        return start == null
                ? "start a node (lockstep demo), or select a running node (--api HOST:PORT, --data DIR)"
                : "start the node: " + start;
    }

    public boolean answers() {
        try {
            return quietly("/healthz").statusCode() == HttpURLConnection.HTTP_OK;
        } catch (IOException unreachable) {
            return false;
        }
    }

    public Answer get(String path) throws IOException {
        // Show no progress line for a long poll, because the node is idle while the poll waits for changes.
        try (ProgressLine _ = path.startsWith("/v1/changes") ? null : new ProgressLine(this::work)) {
            return quietly(path);
        }
    }

    /// Sends a GET request like [#get], and retries for as long as the node is busy or has no majority.
    public Answer patiently(String path) throws IOException, InterruptedException {
        for (boolean isTold = false; ; isTold = true) {
            Answer answer = get(path);
            if (answer.statusCode() != HttpURLConnection.HTTP_UNAVAILABLE) {
                return answer;
            }
            pause(answer.refusal(), isTold);
        }
    }

    private static void pause(IOException cause, boolean isTold) throws InterruptedException {
        if (!isTold) {
            System.err.println("lockstep: " + cause.getMessage() + "; retrying");
        }
        Thread.sleep(RETRY);
    }

    /// Sends a GET request like [#get], but does not show a progress line.
    public Answer quietly(String path) throws IOException {
        return whole(send("GET", path, "", "", ANSWER_TIMEOUT));
    }

    /// Returns the text for a progress line: a short summary of each node's remaining work.
    public String work() {
        try {
            String left = quietly("/v1/cluster").as(ClusterView.class).nodes().stream()
                    .filter(member -> !member.tone().equals(Severity.OK.text())
                            || Stream.of(member.behind(), member.pending(), member.toPlace())
                                    .anyMatch(count -> count != null && count.longValue() > 0))
                    .map(member ->
                            member.node() + ": " + member.why() + (member.note() == null ? "" : ", " + member.note()))
                    .collect(Collectors.joining("; "));
            return left.isEmpty() ? "the node is processing the request" : left;
        } catch (IOException silent) {
            return "waiting for the node at " + address;
        }
    }

    public NodeStatus status() throws IOException {
        return get("/v1/status").as(NodeStatus.class);
    }

    public ClusterView cluster() throws IOException {
        return get("/v1/cluster").as(ClusterView.class);
    }

    public List<String> members() throws IOException {
        return get("/v1/members").as(Responses.Roster.class).members().stream()
                .map(Responses.ListedMember::node)
                .sorted()
                .toList();
    }

    /// Checks a node name that the user typed. The name of a former member is valid too, as long as the journal
    /// of past changes still lists a change by that member.
    ///
    /// @param name the name to check, or null to skip the check
    /// @throws IllegalArgumentException if neither the cluster nor its journal has a node with this name
    public void requireKnown(@Nullable String name) throws IOException {
        List<String> members = name == null ? List.of() : members();
        if (name != null
                && members.stream().noneMatch(name.strip()::equalsIgnoreCase)
                && get("/v1/journal?limit=1&node=" + PathArgument.encode(name))
                        .as(Responses.JournalPage.class)
                        .changes()
                        .isEmpty()) {
            throw new IllegalArgumentException(
                    "there is no node named " + name + "; the members are " + String.join(", ", members));
        }
    }

    /// @param asked the request body, which is one of the records in [RequestBodies]
    public Answer post(String path, Record asked, Duration timeout) throws IOException {
        return post(path, asked, timeout, null);
    }

    /// Sends a POST request like [#post], but does not show a progress line.
    public Answer postQuietly(String path, Record asked, Duration timeout) throws IOException {
        return whole(send("POST", path, JSON, RecordJson.write(asked), timeout));
    }

    /// Waits until all changes made so far are in the folder of every server that responds.
    public Answer sync(Duration patience) throws IOException {
        return post(
                "/v1/sync", new RequestBodies.Sync(false, true, false, patience.toMillis()), patience.multipliedBy(2));
    }

    /// Sends a GET request and returns the response body as a stream, which the caller must close.
    public InputStream open(String path) throws IOException {
        return content(send("GET", path, "", "", OPEN_TIMEOUT));
    }

    /// Like [#open], for a file at an earlier point in time.
    ///
    /// @param olderImage gets the header [ChosenImage#HEADER] if the response has one
    public InputStream open(String path, Consumer<String> olderImage) throws IOException {
        OpenAnswer opened = send("GET", path, "", "", OPEN_TIMEOUT);
        InputStream body = content(opened);
        if (!opened.body().olderImage().isEmpty()) {
            olderImage.accept(opened.body().olderImage());
        }
        return body;
    }

    Answer put(String path) throws IOException {
        return whole(send("PUT", path, "", "", ANSWER_TIMEOUT));
    }

    /// @param revision the revision that the file must have, or null if the file must not exist
    Answer replace(String path, @Nullable String revision, String text) throws IOException {
        String condition = revision == null ? "If-None-Match: *\r\n" : ifMatch(revision);
        return whole(send("PUT", path, condition, text, ANSWER_TIMEOUT));
    }

    Answer delete(String path, String revision) throws IOException {
        return whole(send("DELETE", path, ifMatch(revision), "", OPEN_TIMEOUT));
    }

    private static String ifMatch(String revision) {
        return "If-Match: \"" + revision + "\"\r\n";
    }

    /// Sends a POST request and returns the response body as a stream, so that the caller can read it as it
    /// arrives.
    InputStream openPost(String path, Record asked) throws IOException {
        return content(send("POST", path, JSON, RecordJson.write(asked), OPEN_TIMEOUT));
    }

    /// Sends a request to restore a file.
    ///
    /// @param ifMatch the revision that the file must currently have, or null to restore unconditionally
    public Answer restore(String path, @Nullable String ifMatch, Duration timeout) throws IOException {
        return post(path, new RequestBodies.Timed(timeout.toMillis()), timeout, ifMatch);
    }

    private Answer post(String path, Record asked, Duration timeout, @Nullable String ifMatch) throws IOException {
        String fields = JSON + (ifMatch == null ? "" : ifMatch(ifMatch));
        try (ProgressLine _ = new ProgressLine(this::work)) {
            return whole(send("POST", path, fields, RecordJson.write(asked), timeout.plusSeconds(10)));
        }
    }

    /// @param fields additional HTTP header fields, each terminated by CRLF
    private OpenAnswer send(String method, String path, String fields, String body, Duration timeout)
            throws IOException {
        byte[] content = body.getBytes(StandardCharsets.UTF_8);
        // The node requires a loopback name in the Host header, even for requests on the Unix socket.
        String host = node instanceof UnixDomainSocketAddress ? "localhost" : address.toString();
        String head = method + " " + URI.create(path) + " HTTP/1.1\r\nHost: " + host + "\r\n" + fields
                + "Content-Length: " + content.length + "\r\n\r\n";
        HttpCall call = HttpCall.open(node, timeout);
        try {
            return new OpenAnswer(call.send(head, content), call);
        } catch (IOException failed) {
            call.close();
            throw failed;
        }
    }

    private static InputStream content(OpenAnswer opened) throws IOException {
        if (opened.statusCode() != HttpURLConnection.HTTP_OK) {
            throw whole(opened).refusal();
        }
        return opened.body();
    }

    private static Answer whole(OpenAnswer opened) throws IOException {
        try (HttpCall body = opened.body()) {
            return new Answer(opened.statusCode(), Bytes.wrap(body.readAllBytes()), body.revision(), body.cluster());
        }
    }

    /// Parses a response as a JSON tree, which includes the fields that this version of Lockstep does not know.
    ///
    /// @throws Refused if the response is an error
    public static JsonNode parse(Answer answer) throws IOException {
        JsonNode data = tree(answer.text());
        if (!data.isObject()) {
            throw new IOException("the response is not JSON: check that the address points to a node's API");
        }
        return data;
    }

    /// Parses JSON into a record. If the text is truncated or is not JSON, all fields of the record are empty.
    public static <T extends Record> T read(String text, Class<T> type) {
        return RecordJson.read(tree(text), type);
    }

    private static JsonNode tree(String text) {
        try {
            return JsonMapper.shared().readTree(text);
        } catch (JacksonException notJson) {
            return MissingNode.getInstance();
        }
    }

    public Address address() {
        return address;
    }
}
