package dev.lockstep.interfaces.api.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.interfaces.api.LoneNode;
import dev.lockstep.interfaces.api.request.Route.GuestRule;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Compares docs/openapi.yaml with the route table and with the responses of a real node.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class OpenApiIT {
    /// One request per line, with the expected status, the method, the URL and an optional body.
    private static final String REQUESTS = """
            201 PUT /v1/files/d/new first
            200 PUT /v1/files/d/new second
            200 POST /v1/restore/d/new {}
            204 POST /v1/copy/d/new {"to":"d/copy"}
            204 POST /v1/move/d/copy {"to":"d/moved"}
            409 POST /v1/move/d/moved {"to":"d/new"}
            204 DELETE /v1/files/d/moved
            404 DELETE /v1/files/d/moved
            204 PUT /v1/directories/empty
            204 DELETE /v1/directories/empty
            200 GET /v1/uploads/0123456789abcdef
            204 DELETE /v1/uploads/0123456789abcdef
            200 POST /v1/sync {"all":true}
            200 POST /v1/gather/d {}
            204 GET /v1/placed/1
            504 GET /v1/placed/1000000
            404 GET /v1/files/none
            409 GET /v1/files/d
            200 GET /v1/list/?deleted=true
            200 GET /v1/list/d
            200 GET /v1/search?q=e
            200 GET /v1/ignored/d/new
            200 GET /v1/history/d/new
            200 GET /v1/history/d/moved
            200 GET /v1/deleted/
            200 GET /v1/conflicts
            409 GET /v1/conflicts/merge?copy=d/new
            200 GET /v1/trends
            200 POST /v1/locks/d {"action":"acquire","id":"0123456789abcdef","perMillis":1000}
            200 POST /v1/locks/d {"action":"record","id":"0123456789abcdef"}
            409 POST /v1/locks/d {"action":"record","id":"fedcba9876543210"}
            200 GET /v1/locks/d
            200 GET /v1/locks
            200 GET /v1/status
            200 POST /v1/locks/d {"action":"release","id":"0123456789abcdef"}
            200 GET /v1/changes/
            200 GET /v1/changes/?last=50
            200 GET /v1/entries/
            200 GET /v1/entries/d?at=BEGINNING&end=true
            200 GET /v1/journal/
            200 GET /v1/timeline/
            200 POST /v1/rewind/d {"to":BEGINNING}
            200 POST /v1/rewind/d?list=gone {"to":BEGINNING}
            200 POST /v1/rewind/d {"to":BEGINNING,"plan":false}
            200 GET /v1/usage/d
            404 GET /v1/usage/none
            200 POST /v1/erase/d/moved {}
            404 POST /v1/erase/none {}
            200 POST /v1/erase/d/file {"now":BEGINNING,"plan":false}
            200 GET /v1/journal/?what=erased
            200 GET /v1/cluster
            200 GET /v1/status
            200 GET /v1/room
            200 GET /v1/tree
            200 GET /v1/trace/d/file
            200 GET /v1/state/d/file
            200 GET /v1/folders
            200 GET /v1/members
            409 POST /v1/members/remove {"node":"stranger"}
            409 POST /v1/members/transfer-vote {"node":"stranger","to":"other"}
            409 POST /v1/members/prepare-loss {"node":"stranger"}
            200 POST /v1/lines {}
            200 POST /v1/verify {"deep":true}
            409 POST /v1/forget/d/file {}
            200 GET /v1/owners
            200 POST /v1/owners/numbers {"convert":true}
            422 POST /v1/reload {}
            200 POST /v1/hooks {"failing":[]}
            200 GET /v1/me/
            200 POST /v1/access/add {"name":"reports","role":"read"}
            200 POST /v1/access/add-everywhere {"name":"kiosks","role":"read","path":"d"}
            200 GET /v1/access
            200 POST /v1/access/remove {"name":"reports"}
            409 POST /v1/access/remove {"name":"reports"}
            200 POST /v1/access/link {"role":"read"}
            """;

    private static JsonNode document;
    private static LoneNode node;

    @BeforeAll
    static void start(@TempDir Path home) throws Exception {
        Map<String, Object> yaml = new Yaml().load(Files.readString(Path.of("docs/openapi.yaml")));
        document = JsonMapper.shared().valueToTree(yaml);
        node = new LoneNode(home);
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
    }

    @Test
    void documentationMatchesTheRoutesAndAccessRules() {
        Stream<String> described = operations().entrySet().stream()
                .map(operation -> String.join(
                        " ",
                        operation.getKey(),
                        operation.getValue().path("x-role").asString(),
                        operation
                                .getValue()
                                .path("x-confined")
                                .valueStream()
                                .map(JsonNode::asString)
                                .sorted()
                                .toList()
                                .toString(),
                        operation.getValue().path("x-needs").asString("nothing"),
                        operation.getValue().path("x-guests").asString()));
        Stream<String> routes = node.routes().stream()
                .map(route -> String.join(
                        " ",
                        name(route),
                        route.role().toString(),
                        new TreeSet<>(route.confinedParameters().orElse(Set.of())).toString(),
                        route.needs().name().toLowerCase(Locale.ROOT),
                        switch (route.guests()) {
                            case GuestRule.Refused _ -> "refused";
                            case GuestRule.Allowed _ -> "allowed";
                            case GuestRule.AsOnDisk _ -> "as-on-disk";
                        }));
        assertThat(described).containsExactlyInAnyOrderElementsOf(routes.toList());
    }

    /// Several routes may share one allowlist of the fields that guests may see. The test therefore collects the
    /// documented fields of all these routes, and compares them with the shared allowlist.
    @Test
    void openApiSpecDocumentsExactlyTheResponseFieldsVisibleToGuests() {
        Map<Set<String>, Set<String>> describedByListed = new HashMap<>();
        for (Route route : node.routes()) {
            switch (route.guests()) {
                case GuestRule.Refused _ -> {}
                case GuestRule.Allowed(Fields shown) -> describe(route, shown, describedByListed);
                case GuestRule.AsOnDisk(var _, Fields shown) -> describe(route, shown, describedByListed);
            }
        }
        assertThat(describedByListed)
                .hasSizeGreaterThan(10)
                .allSatisfy((listed, described) -> assertThat(described).containsExactlyInAnyOrderElementsOf(listed));
    }

    @Test
    void responsesHaveTheDocumentedStatusesFieldsAndTypes() throws Exception {
        Files.createSymbolicLink(node.folder().resolve("link"), Path.of("d/file"));
        node.write("d/file");
        for (String line : REQUESTS.replace("BEGINNING", Long.toString(node.sync()))
                .lines()
                .toList()) {
            String[] words = (line + " ").split(" ", 4);
            HttpResponse<String> answer = node.ask(words[1], words[2], words[3].strip());
            assertThat(answer.statusCode()).as("%s: %s", line, answer.body()).hasToString(words[0]);
            if (answer.statusCode() >= 400) {
                assertThat(answer.body()).as(line).contains("\"code\":");
            }

            String path = words[2].replaceFirst("\\?.*", "");
            JsonNode operation = Objects.requireNonNullElseGet(
                    operations().get(words[1] + " " + path),
                    () -> Objects.requireNonNull(
                            operations().get(words[1] + " " + path.replaceFirst("(/v1/\\w+/).*", "$1"))));
            assertThat(operation.path("responses").propertyNames()).as(line).contains(words[0]);
            if (!words[3].isBlank() && words[1].equals("POST")) {
                assertFits(words[3], resolved(operation.path("requestBody")), "application/json", line);
            }
            String type = answer.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
            assertFits(answer.body(), resolved(operation.path("responses").path(words[0])), type, line);
        }
    }

    private static void assertFits(String jsonLines, JsonNode body, String type, String request) {
        JsonNode schema = body.path("content").path(type).path("schema");
        assertThat(jsonLines.lines().flatMap(line -> misfits(JsonMapper.shared().readTree(line), schema, "")))
                .as(request)
                .isEmpty();
    }

    /// Validates a value against the subset of JSON Schema that the document uses, and returns the violations.
    /// Unlike in standard JSON Schema, an undocumented field is a violation.
    private static Stream<String> misfits(JsonNode value, JsonNode reference, String path) {
        JsonNode schema = resolved(reference);
        if (schema.has("oneOf")) {
            return value.isNull()
                    ? Stream.of()
                    : misfits(value, schema.path("oneOf").path(0), path);
        }
        if (schema.has("anyOf")) {
            return schema
                    .path("anyOf")
                    .valueStream()
                    .map(choice -> misfits(value, choice, path).toList())
                    .min(Comparator.comparingInt(List::size))
                    .orElseThrow()
                    .stream();
        }
        String type = value.isIntegralNumber()
                ? "integer"
                : value.getNodeType().name().toLowerCase(Locale.ROOT);
        if (!schema.path("type").toString().contains('"' + type + '"')
                || (schema.has("enum") && schema.path("enum").valueStream().noneMatch(value::equals))) {
            return Stream.of(path + " is " + value);
        }
        return value.isArray()
                ? value.valueStream().flatMap(item -> misfits(item, schema.path("items"), path))
                : value.propertyStream()
                        .flatMap(field -> misfits(
                                field.getValue(),
                                schema.path("properties")
                                        .optional(field.getKey())
                                        .orElse(schema.path("additionalProperties")),
                                path + "." + field.getKey()));
    }

    private static void describe(Route route, Fields shown, Map<Set<String>, Set<String>> describedByListed) {
        Set<String> described =
                describedByListed.computeIfAbsent(shown.names().collect(Collectors.toSet()), _ -> new TreeSet<>());
        // This loop skips error responses, because the document describes them only with a `$ref`. They need
        // no check, because guests may see all fields of an error.
        for (JsonNode response :
                Objects.requireNonNull(operations().get(name(route))).path("responses")) {
            response.path("content").forEach(body -> described.addAll(shownFields(body.path("schema"), "")));
        }
    }

    private static List<String> shownFields(JsonNode reference, String prefix) {
        JsonNode schema = resolved(reference);
        if (schema.has("items")) {
            return shownFields(schema.path("items"), prefix);
        }
        List<String> names = new ArrayList<>(schema.has("additionalProperties") ? List.of(prefix + "*") : List.of());
        schema.path("anyOf").forEach(choice -> names.addAll(shownFields(choice, prefix)));
        schema.path("properties").forEachEntry((name, field) -> {
            if (!field.has("x-hidden-from-guests")) {
                names.add(prefix + name);
                names.addAll(shownFields(field, prefix + name + "."));
            }
        });
        return names;
    }

    /// Returns the documented operations, keyed by method and path in the notation of the route table.
    private static Map<String, JsonNode> operations() {
        Map<String, JsonNode> operations = new LinkedHashMap<>();
        document.path("paths")
                .forEachEntry((path, methods) -> methods.forEachEntry((method, operation) -> operations.put(
                        method.toUpperCase(Locale.ROOT) + " " + path.replaceFirst("\\{.*", ""), operation)));
        return operations;
    }

    private static String name(Route route) {
        return route.method() + " " + route.path();
    }

    private static JsonNode resolved(JsonNode part) {
        return part.has("$ref")
                ? document.requiredAt(part.path("$ref").asString().substring(1))
                : part;
    }
}
