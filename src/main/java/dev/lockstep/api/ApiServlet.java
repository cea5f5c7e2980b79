package dev.lockstep.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.lockstep.catalog.Catalog;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Member;
import dev.lockstep.node.Node;
import dev.lockstep.node.NodeStatus;
import dev.lockstep.overview.ClusterOverview;
import dev.lockstep.overview.EventStream;
import dev.lockstep.overview.MemberBuild;
import jakarta.servlet.http.HttpServlet;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Answers all requests. Only PUT, DELETE, and POST with a JSON content type change anything; browsers do not send
/// these for other origins without a preflight request. Host and Origin must name this machine.
final class ApiServlet extends HttpServlet {
    private static final Duration PLACING_MAX = Duration.ofSeconds(1);
    private static final int BODY_BYTES_MAX = 64 << 10;
    private static final int CONFLICTS_USUAL = 1_000;
    private static final int CONFLICTS_MAX = 20_000;
    private static final Pattern WITH_PATH = Pattern.compile("(/v1/[a-z]+)(/.*)?");
    private static final Pattern LOG_INDEX = Pattern.compile("\\d{1,18}");
    private static final Pattern JSON_TYPE = Pattern.compile("(?i)application/json\\s*(;.*)?");
    private static final Pattern HOOK = Pattern.compile("[A-Za-z0-9_-]{1,64}");
    private static final Pattern NEEDS_FOLDER =
            Pattern.compile("(PUT|DELETE|POST) /v1/(?!members/|access/|leader/|hooks).*");
    private static final Pattern CHANGES_FILES =
            Pattern.compile("(PUT|DELETE|POST) /v1/(?!members/|access/|leader/|hooks|sync|verify|deletions/|disks/).*");
    private static final int HOOKS_MAX = 100;
    private static final Logger log = LoggerFactory.getLogger(ApiServlet.class);

    private final transient Node node;
    private final transient ClusterOverview overview;
    private final transient EventStream events;
    private final transient Access access;
    private final transient Guests guests;
    private final transient Entrance entrance;
    private final transient Answers answers = new Answers();
    private final transient DashboardFiles dashboard = new DashboardFiles();
    /// By path, then by method.
    private final transient Map<String, Map<String, Resource>> resources;

    /// A handler for one method of one resource.
    @FunctionalInterface
    private interface Resource {
        void answer(HttpServletRequest request, HttpServletResponse response) throws IOException, InterruptedException;
    }

    /// @param home URL of this node for browsers
    ApiServlet(
            Node node,
            ClusterOverview overview,
            EventStream events,
            Access access,
            Callers callers,
            Supplier<String> home) {
        this.node = node;
        this.overview = overview;
        this.events = events;
        this.access = access;
        this.guests = new Guests(
                node.folderAccess(),
                () -> node.checks()
                        .barrier()
                        .awaitPlaceable(node.read(Catalog.View::appliedIndex), Set.of(), PLACING_MAX));
        this.entrance = new Entrance(access, callers, guests);
        this.resources = resources(new OrderResources(node, access, home, answers));
    }

    @Override
    protected void service(HttpServletRequest request, HttpServletResponse response) throws IOException {
        response.setHeader("X-Content-Type-Options", "nosniff");
        response.setHeader("Cache-Control", "no-store");
        response.setHeader("Cross-Origin-Resource-Policy", "same-origin");
        response.setHeader("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
        try {
            Entrance.Refusal refusal = entrance.refusal(request);
            if (refusal == null) {
                answer(request, response);
                return;
            }
            if (refusal.status() == HttpServletResponse.SC_UNAUTHORIZED) {
                Entrance.challenge(request, response);
            }
            answers.error(response, refusal.status(), refusal.reason());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            answers.error(response, HttpServletResponse.SC_SERVICE_UNAVAILABLE, "stopping");
        } catch (JacksonException malformed) {
            answers.error(response, HttpServletResponse.SC_BAD_REQUEST, "the body is not JSON");
        } catch (IllegalArgumentException malformed) {
            answers.error(response, HttpServletResponse.SC_BAD_REQUEST, String.valueOf(malformed.getMessage()));
        } catch (CompletionException late) {
            log.atWarn()
                    .addKeyValue("cause", String.valueOf(late.getCause()))
                    .log("the node did not answer a request in time");
            answers.error(response, HttpServletResponse.SC_SERVICE_UNAVAILABLE, "the node did not answer in time");
        } catch (IOException failed) {
            if (response.isCommitted()) {
                throw failed;
            }
            response.resetBuffer();
            answers.error(response, HttpServletResponse.SC_INTERNAL_SERVER_ERROR, String.valueOf(failed.getMessage()));
        }
    }

    private void answer(HttpServletRequest request, HttpServletResponse response)
            throws IOException, InterruptedException {
        Map<String, Resource> methods = methods(request.getRequestURI());
        Resource resource = methods.get(request.getMethod());
        Optional<String> refusal = node.refusal()
                .filter(_ -> (node.isWitness() ? NEEDS_FOLDER : CHANGES_FILES)
                        .matcher(request.getMethod() + " " + request.getRequestURI())
                        .matches());
        if (resource != null && refusal.isPresent()) {
            answers.error(response, HttpServletResponse.SC_CONFLICT, refusal.get());
        } else if (resource != null) {
            resource.answer(request, response);
        } else if (methods.isEmpty()) {
            answers.error(response, HttpServletResponse.SC_NOT_FOUND, "no such resource");
        } else {
            String allowed = String.join(", ", methods.keySet());
            response.setHeader("Allow", allowed);
            answers.error(response, HttpServletResponse.SC_METHOD_NOT_ALLOWED, "only " + allowed);
        }
    }

    /// The methods of a resource, in the order of the `Allow` header; empty if the resource does not exist.
    private Map<String, Resource> methods(String uri) throws IOException {
        Map<String, Resource> named = resources.get(uri);
        if (named != null) {
            return named;
        }
        Matcher withPath = WITH_PATH.matcher(uri);
        if (withPath.matches()) {
            return resources.getOrDefault(withPath.group(1) + "/", Map.of());
        }
        return dashboard.has(uri) ? reading((request, response) -> dashboard.get(uri, request, response)) : Map.of();
    }

    private static Map<String, Resource> reading(Resource resource) {
        Map<String, Resource> methods = new LinkedHashMap<>();
        methods.put("GET", resource);
        methods.put("HEAD", resource);
        return methods;
    }

    /// All resources except the dashboard's files. Keys with a trailing slash are followed by a path in the
    /// folder.
    private Map<String, Map<String, Resource>> resources(OrderResources orders) {
        Map<String, Map<String, Resource>> all = new HashMap<>();
        HistoryResources paths = new HistoryResources(node, guests, answers);
        WriteResources writes = new WriteResources(node.requests(), guests, answers);
        Map<String, Resource> files = reading(paths::file);
        files.put("PUT", writes::put);
        files.put("DELETE", writes::delete);
        all.put("/v1/files/", files);
        PathResources places = new PathResources(node, answers);
        all.put("/v1/directories/", Map.of("PUT", places::create, "DELETE", places::delete));
        all.put("/v1/move/", posted(places::move));
        all.put("/v1/copy/", posted(places::copy));
        Map<String, Resource> uploads = showing(writes::uploaded);
        uploads.put("DELETE", writes::cancel);
        all.put("/v1/uploads/", uploads);
        all.put("/v1/archive/", reading(paths::archive));
        all.put("/v1/me/", showing(this::me));
        all.put("/v1/list/", reading(paths::list));
        all.put("/v1/history/", reading(paths::log));
        ChangeResources changes = new ChangeResources(node, guests, answers);
        all.put("/v1/changes/", reading(changes::changes));
        JournalResources journal = new JournalResources(node.requests().changes(), changes, answers);
        all.put("/v1/journal/", reading(journal::journal));
        all.put("/v1/timeline/", reading(journal::timeline));
        all.put("/v1/entries/", reading(changes::entries));
        all.put("/v1/placed/", reading(changes::placed));
        SearchResources search = new SearchResources(node, guests);
        all.put("/v1/search", showing(search::search));
        all.put("/v1/deleted/", showing(search::deleted));
        all.put(
                "/v1/trace/",
                showing(request -> Map.of("stages", node.checks().trace().of(PathParameter.of(request)))));
        all.put(
                "/v1/ignored/",
                showing(request -> node.ignoreCheck()
                        .of(PathParameter.of(request), "directory".equals(request.getParameter("type")))));
        all.put("/healthz", reading((request, response) -> answers.text(response, HttpServletResponse.SC_OK, "ok\n")));
        all.put("/readyz", reading((request, response) -> ready(response)));
        all.put(Entrance.SIGN_IN, reading(this::signIn));
        all.put(
                "/metrics",
                reading((request, response) -> answers.text(
                        response,
                        HttpServletResponse.SC_OK,
                        MetricsText.of(node.status(), node.members(), node.stageTimes()))));
        all.put("/v1/events", reading(this::events));
        all.put("/v1/access", showing(request -> Map.of("access", credentials())));
        all.put("/v1/cluster", showing(request -> guests.seen(request, overview.view())));
        all.put("/v1/status", showing(request -> guests.seen(request, status())));
        all.put("/v1/tree", showing(request -> node.checks().folders().here()));
        all.put(
                "/v1/conflicts",
                showing(request -> Map.of(
                        "conflicts",
                        guests.seen(request, node.requests().edits().conflicts().list(conflictsAsked(request))))));
        all.put("/v1/members", showing(request -> Map.of("members", members(), "hasJoined", node.hasJoined())));
        all.put("/v1/restore/", posted(writes::restore));
        all.put(
                "/v1/rewind/",
                posted(new RewindResources(
                        node.requests().rewinder(), node.requests().changes(), overview, changes, answers)::rewind));
        all.put("/v1/conflicts/settle", posted(writes::settle));
        all.put("/v1/hooks", posted((body, request, response) -> {
            overview.hooksFail(hooks(body));
            answers.json(response, HttpServletResponse.SC_OK, Map.of());
        }));
        orders.byAddress().forEach((address, order) -> all.put(address, posted(order)));
        return all;
    }

    /// @param role     `guest` for a local user who may do as much as on the disk
    /// @param mayAdd   whether the person may create files in the directory
    /// @param readOnly why nobody can change files through this node; null if they can
    private record Me(
            String name,
            String role,
            boolean mayAdd,
            @Nullable String readOnly) {}

    private Me me(HttpServletRequest request) {
        Person person = Person.of(request);
        GuestView guest = guests.view(request);
        boolean mayAdd = guest == null ? person.may(Role.WRITE) : guest.mayAdd(PathParameter.of(request));
        return new Me(
                person.name(),
                Objects.toString(person.role(), "guest"),
                mayAdd && node.refusal().isEmpty(),
                node.refusal().orElse(null));
    }

    private static int conflictsAsked(HttpServletRequest request) {
        String limit = Objects.requireNonNullElse(request.getParameter("limit"), "" + CONFLICTS_USUAL);
        if (!LOG_INDEX.matcher(limit).matches()) {
            throw new IllegalArgumentException("limit is a number, at most " + CONFLICTS_MAX);
        }
        return Math.clamp(Long.parseLong(limit), 1, CONFLICTS_MAX);
    }

    private static List<String> hooks(JsonNode body) {
        List<String> names = new ArrayList<>();
        body.path("failing").forEach(name -> names.add(name.asString()));
        if (names.size() > HOOKS_MAX || !names.stream().allMatch(HOOK.asMatchPredicate())) {
            throw new IllegalArgumentException("failing is a list of names of hooks");
        }
        return names;
    }

    /// Computes an answer that is sent as JSON.
    @FunctionalInterface
    private interface Shown {
        Object of(HttpServletRequest request) throws IOException, InterruptedException;
    }

    private Map<String, Resource> showing(Shown shown) {
        return reading((request, response) -> answers.json(response, HttpServletResponse.SC_OK, shown.of(request)));
    }

    private Map<String, Resource> posted(OrderResources.Posted order) {
        return Map.of("POST", (request, response) -> post(order, request, response));
    }

    private void ready(HttpServletResponse response) throws IOException {
        if (node.isReady()) {
            answers.text(response, HttpServletResponse.SC_OK, "ready\n");
        } else {
            answers.text(
                    response,
                    HttpServletResponse.SC_SERVICE_UNAVAILABLE,
                    "not ready: no quorum, behind the others, or the first scan is not done\n");
        }
    }

    private void signIn(HttpServletRequest request, HttpServletResponse response) throws IOException {
        if (!entrance.signIn(request, response)) {
            Entrance.challenge(request, response);
            dashboard.get(DashboardFiles.USED_LINK, request, response);
        }
    }

    /// Returns when the client disconnects or is too slow, or the node stops.
    private void events(HttpServletRequest request, HttpServletResponse response)
            throws IOException, InterruptedException {
        String last = request.getHeader("Last-Event-ID");
        boolean isNumber = last != null && LOG_INDEX.matcher(last).matches();
        try (EventStream.Subscription subscription =
                events.subscribe(isNumber ? OptionalLong.of(Long.parseLong(last)) : OptionalLong.empty())) {
            if (subscription == null) {
                answers.error(response, HttpServletResponse.SC_SERVICE_UNAVAILABLE, "too many listeners");
                return;
            }
            response.setContentType("text/event-stream;charset=utf-8");
            for (EventStream.Message next = subscription.next(); next != null; next = subscription.next()) {
                Bytes text = guests.seen(request, next.text());
                if (text != null) {
                    response.getOutputStream().write(text.unsafeArray());
                    response.flushBuffer();
                }
            }
        }
    }

    private List<Map<String, String>> credentials() {
        return access.list().entrySet().stream()
                .map(one -> Map.of("name", one.getKey(), "role", one.getValue()))
                .toList();
    }

    private record Status(@JsonUnwrapped NodeStatus own, List<MemberBuild> builds) {}

    private Status status() {
        return new Status(
                node.status(),
                node.members().all().stream()
                        .map(member -> overview.build(member.node()))
                        .toList());
    }

    private List<Map<String, @Nullable Object>> members() {
        List<Map<String, @Nullable Object>> shown = new ArrayList<>();
        node.members().list().forEach(member -> shown.add(shown(member, true)));
        node.members().learners().forEach(member -> shown.add(shown(member, false)));
        return shown;
    }

    private Map<String, @Nullable Object> shown(Member member, boolean votes) {
        Map<String, @Nullable Object> shown = new LinkedHashMap<>();
        shown.put("node", member.node().value());
        shown.put("store", member.store().value());
        shown.put("address", member.address().toString());
        shown.put("votes", votes);
        shown.put("witness", node.members().witness().equals(Optional.of(member.node())));
        shown.put("reader", node.members().isReader(member.node()));
        MemberBuild build = overview.build(member.node());
        shown.put("version", build.version());
        shown.put("commit", build.commit());
        return shown;
    }

    private void post(OrderResources.Posted order, HttpServletRequest request, HttpServletResponse response)
            throws IOException, InterruptedException {
        String type = request.getContentType();
        if (type == null || !JSON_TYPE.matcher(type).matches()) {
            answers.error(
                    response,
                    HttpServletResponse.SC_UNSUPPORTED_MEDIA_TYPE,
                    "POST needs Content-Type: application/json");
            return;
        }
        byte[] body = request.getInputStream().readNBytes(BODY_BYTES_MAX + 1);
        if (body.length > BODY_BYTES_MAX) {
            answers.error(response, HttpServletResponse.SC_REQUEST_ENTITY_TOO_LARGE, "the body is too large");
            return;
        }
        byte[] json = body.length == 0 ? "{}".getBytes(StandardCharsets.UTF_8) : body;
        order.answer(JsonMapper.shared().readTree(json), request, response);
    }
}
