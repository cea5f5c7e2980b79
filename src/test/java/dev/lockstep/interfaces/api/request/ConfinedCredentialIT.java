package dev.lockstep.interfaces.api.request;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Limits;
import dev.lockstep.interfaces.api.LoneNode;
import dev.lockstep.it.Shell;
import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Tries to learn something from outside a directory with a credential that is confined to it. Every name and
/// content outside the directory contains the word "private".
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class ConfinedCredentialIT {
    private static final Digest PRIVATE = Digest.of(Bytes.utf8("private/file"));

    @TempDir
    private Path home;

    private LoneNode node;
    private String secret;

    @BeforeEach
    void start() throws Exception {
        node = new LoneNode(home);
        node.write("open/file", "open/leaving/file", "private/file", "private/arriving/file", "open-private/file");
        secret = node.grant("kiosks", "open");
    }

    @AfterEach
    void stop() throws IOException {
        node.close();
    }

    @Test
    void noRouteRevealsOrChangesAnythingOutsideTheDirectory() throws Exception {
        long before = node.sync();
        String revision = node.json("/v1/history/private/file").path("current").asString();
        for (String script : List.of(
                "echo harmless | tee private/file private/arriving/file",
                "mv private/file open/moved; mv private/arriving open; mv open/leaving private; ln -s .. open/up",
                "echo private > private/leaving/file; touch private/leaving/private")) {
            Shell.in(node.folder(), script);
            node.sync();
        }
        long lines = node.json("/v1/changes/?since=0").path("changes").size();
        List<String> queries = List.of(
                "",
                "?since=0",
                "?last=99",
                "?since=0&only=priv*",
                "?q=priv",
                "?deleted=true",
                "?at=" + before,
                "?revision=" + revision,
                "?digest=" + PRIVATE,
                "?digest=" + PRIVATE + "&at=" + before);
        Set<String> readable = new TreeSet<>();
        for (Route route :
                node.routes().stream().filter(one -> one.role() != Role.ANYBODY).toList()) {
            boolean hasPath = route.path().endsWith("/");
            for (String query : queries) {
                for (String outside : hasPath
                        ? List.of("", "private", "private/file", "open-private", "open/../private", "open%2F..")
                        : List.of("")) {
                    assertThat(ask(route.method(), route.path() + outside + query)
                                    .statusCode())
                            .as("%s %s%s", route, outside, query)
                            .isIn(400, 403);
                }
                for (String inside : hasPath
                        ? List.of("open", "open/moved", "open/arriving/file", "open/leaving", "open/up")
                        : List.<String>of()) {
                    HttpResponse<String> response = ask(route.method(), route.path() + inside + query);
                    assertThat(response.headers() + response.body())
                            .as("%s", response)
                            .doesNotContain("private", PRIVATE.toString());
                    if (response.statusCode() != 403) {
                        readable.add(route.method() + " " + route.path());
                    }
                }
            }
        }
        for (Route route :
                node.routes().stream().filter(one -> one.role() == Role.ANYBODY).toList()) {
            assertThat(ask(route.method(), route.path()).body())
                    .isEqualTo(node.get(route.path()).body());
        }
        assertThat(readable)
                .containsExactly(
                        "GET /v1/archive/",
                        "GET /v1/changes/",
                        "GET /v1/contents/",
                        "GET /v1/entries/",
                        "GET /v1/files/",
                        "GET /v1/list/");
        assertThat(ask("GET", "/v1/files/open/up/open-private/file").statusCode())
                .isEqualTo(404);
        assertThat(ask("GET", "/v1/files/open/moved").body()).isEqualTo("harmless\n");
        assertThat(node.json("/v1/changes/?since=0").path("changes").size()).isEqualTo(lines);
    }

    @Test
    void batchHasOnlyFilesThatAreInTheDirectoryNow() throws Exception {
        Shell.in(node.folder(), "mv open/leaving private");
        node.sync();
        String batch = "/v1/contents/open?digest=" + PRIVATE + "&ids=";

        HttpResponse<String> all = ask(
                "GET",
                batch + IntStream.range(0, 50).mapToObj(Integer::toString).collect(Collectors.joining(",")));

        assertThat(all.body()).contains("open/file").doesNotContain("private", "leaving");
        assertThat(all.headers().firstValue("Cache-Control")).contains("no-store");
        for (String bad : List.of("1,,2", "-1", "x", "9".repeat(30), "1,".repeat(Limits.BATCH_FILES_MAX) + "1")) {
            assertThat(ask("GET", batch + bad).statusCode()).as(bad).isEqualTo(400);
        }
    }

    @Test
    void waitingRequestGetsNoChangesFromAfterTheRevocation() throws Exception {
        CompletableFuture<HttpResponse<String>> waiting = node.client()
                .sendAsync(
                        request("/v1/changes/open?wait=50&since=" + node.sync()).build(),
                        HttpResponse.BodyHandlers.ofString());
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> node.json("/v1/status").at("/mirrors/served").asInt() == 1);
        node.post("/v1/access/remove", "{\"name\":\"kiosks\"}");
        node.write("open/later");

        assertThat(waiting.join().statusCode()).isEqualTo(401);
    }

    @Test
    void mirrorsBeyondTheLimitAreToldToRetry() throws Exception {
        int limit = node.json("/v1/status").at("/mirrors/limit").asInt();
        for (int id = 0; id < limit; id++) {
            assertThat(asMirror(id).statusCode()).isEqualTo(200);
        }
        HttpResponse<String> refused = asMirror(limit);

        assertThat(refused.statusCode()).isEqualTo(503);
        assertThat(refused.headers().firstValue("Retry-After")).contains("30");
        assertThat(asMirror(0).statusCode()).isEqualTo(200);
        assertThat(node.get("/metrics").body()).contains("lockstep_mirrors 800");
    }

    private HttpResponse<String> asMirror(int id) throws Exception {
        return node.client()
                .send(
                        request("/v1/changes/open")
                                .header("Lockstep-Mirror", "" + id)
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private HttpResponse<String> ask(String method, String target) throws Exception {
        return node.client()
                .send(
                        request(target)
                                .method(method, HttpRequest.BodyPublishers.noBody())
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
    }

    private HttpRequest.Builder request(String target) {
        return HttpRequest.newBuilder(node.request(target).uri())
                .header("Authorization", "Bearer " + secret)
                .header("Content-Type", "application/json");
    }
}
