package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests the change feed of a real node, and the request that waits until changes are written to the node's
/// folder.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class ChangeResourcesIT {
    @TempDir
    private Path home;

    private @Nullable LoneNode node;
    private Path folder = Path.of("");

    @BeforeEach
    void start() throws Exception {
        node = new LoneNode(home);
        folder = node.folder();
    }

    @AfterEach
    void stop() throws Exception {
        node().close();
    }

    private LoneNode node() {
        return Objects.requireNonNull(node);
    }

    private HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return node().get(path);
    }

    private JsonNode json(String path) throws IOException, InterruptedException {
        return node().json(path);
    }

    private long sync() throws IOException, InterruptedException {
        return node().sync();
    }

    private static List<String> told(JsonNode answer) {
        List<String> lines = new ArrayList<>();
        for (JsonNode line : answer.path("changes")) {
            lines.add(line.path("what").asString() + " "
                    + (line.path("from").isNull() ? "" : line.path("from").asString() + " -> ")
                    + line.path("path").asString());
        }
        return lines;
    }

    @Test
    void changeFeedReportsEveryFileChangeOnceAndInOrder() throws Exception {
        long since = json("/v1/changes").path("index").asLong();
        Files.createDirectory(folder.resolve("d"));
        sync();
        Files.writeString(folder.resolve("d/a"), "one");
        sync();
        Files.writeString(folder.resolve("d/a"), "more");
        Files.move(folder.resolve("d/a"), folder.resolve("b"));
        sync();
        Files.delete(folder.resolve("b"));
        Files.delete(folder.resolve("d"));
        long last = sync();

        List<String> all = new ArrayList<>();
        for (long at = since; at < last; ) {
            JsonNode answer = json("/v1/changes?limit=1&wait=20&since=" + at);
            all.addAll(told(answer));
            at = answer.path("index").asLong();
        }

        assertThat(all).startsWith("created d", "created d/a").contains("deleted b", "deleted d");
        assertThat(told(json("/v1/changes?agreed=true&since=" + since))).isEqualTo(all);
        assertThat(told(json("/v1/changes/b?agreed=true&since=" + since))).contains("deleted b");
        assertThat(told(json("/v1/changes?agreed=true&only=d/&since=" + since))).startsWith("created d", "created d/a");
        assertThat(told(json("/v1/changes?agreed=true&only=*.jpg&since=" + since)))
                .isEmpty();
    }

    @Test
    void longPollReturnsAsSoonAsAMatchingChangeIsCommitted() throws Exception {
        long since = json("/v1/changes").path("index").asLong();
        CompletableFuture<HttpResponse<String>> answer = node().client()
                .sendAsync(
                        node().request("/v1/changes/uploads?wait=50&since=" + since),
                        HttpResponse.BodyHandlers.ofString());
        Files.writeString(folder.resolve("other"), "one");
        sync();
        assertThat(answer).isNotDone();
        Files.createDirectory(folder.resolve("uploads"));

        assertThat(told(JsonMapper.shared()
                        .readTree(answer.get(40, TimeUnit.SECONDS).body())))
                .containsExactly("created uploads");
    }

    /// Moving a directory is reported as one change. The files in the directory are not reported separately.
    @Test
    void filteredChangeListIncludesTheMoveOfAParentDirectory() throws Exception {
        Files.createDirectories(folder.resolve("new/certs"));
        Files.writeString(folder.resolve("new/certs/a.pem"), "one");
        long since = sync();
        Files.move(folder.resolve("new"), folder.resolve("site"));
        sync();

        for (String wanted : List.of("/site/certs?", "/new/certs/a.pem?", "?only=*.pem&", "?only=/site/&", "?")) {
            assertThat(told(json("/v1/changes" + wanted + "agreed=true&since=" + since)))
                    .as(wanted)
                    .containsExactly("moved new -> site");
        }
        assertThat(told(json("/v1/changes?agreed=true&only=*.jpg&since=" + since)))
                .isEmpty();
    }

    @Test
    void unknownLogIndexIsAnsweredWithStatus410() throws Exception {
        HttpResponse<String> answer = get("/v1/changes?since=1000000");

        assertThat(answer.statusCode()).isEqualTo(410);
        assertThat(answer.body()).contains("/v1/entries").contains("\"first\":1");
        assertThat(get("/v1/changes?since=yesterday").statusCode()).isEqualTo(400);
        assertThat(get("/v1/changes?since=0&wait=soon").statusCode()).isEqualTo(400);
    }

    @Test
    void changesCanBeFilteredByTimestamp() throws Exception {
        assertThat(told(json("/v1/changes?agreed=true&since=2001-01-01T00:00:00Z")))
                .isEmpty();
        Files.writeString(folder.resolve("a"), "one");
        sync();

        assertThat(told(json("/v1/changes?agreed=true&since=2001-01-01T00:00:00Z")))
                .containsExactly("created a");
        assertThat(told(json("/v1/changes?agreed=true&since=2999-01-01T00:00:00Z")))
                .isEmpty();
    }

    @Test
    void fileListingReturnsTheStartPositionForTheChangeFeed() throws Exception {
        Files.createDirectories(folder.resolve("d/e"));
        Files.writeString(folder.resolve("d/e/a"), "one");
        sync();

        HttpResponse<String> answer = get("/v1/entries");

        assertThat(answer.body()
                        .lines()
                        .map(line ->
                                JsonMapper.shared().readTree(line).path("path").asString()))
                .containsExactly("d", "d/e", "d/e/a");
        long index = answer.headers().firstValueAsLong("Lockstep-Index").orElseThrow();
        assertThat(told(json("/v1/changes?agreed=true&since=" + index))).isEmpty();
        assertThat(get("/v1/entries/d/e/a").body()).contains("\"size\":3");
        assertThat(get("/v1/entries/nothing").statusCode()).isEqualTo(404);
    }

    @Test
    void changeFeedCanReturnOnlyTheNewestChanges() throws Exception {
        for (int i = 0; i < 5; i++) {
            Files.writeString(folder.resolve("f" + i), "text " + i);
            sync();
        }

        assertThat(told(json("/v1/changes?last=3"))).containsExactly("created f2", "created f3", "created f4");
        assertThat(told(json("/v1/changes?last=50"))).hasSize(5);
    }

    @Test
    void requestForAnUnreachedRaftLogIndexReturnsHttp504() throws Exception {
        Files.writeString(folder.resolve("a"), "one");

        assertThat(get("/v1/placed/" + sync() + "?wait=20").statusCode()).isEqualTo(204);
        HttpResponse<String> early = get("/v1/placed/1000000");
        assertThat(early.statusCode()).isEqualTo(504);
        assertThat(early.body()).contains("node1 has the log only up to index");
        assertThat(get("/v1/placed/a").statusCode()).isEqualTo(400);
    }

    /// A file that cannot be written must not delay a client, such as a web application, that needs a different
    /// file.
    @Test
    void unwritableFileDoesNotDelayClientsWaitingForOtherFiles() throws Exception {
        node().write("kept-open", "d/a b");
        String index;
        try (var _ = Files.newByteChannel(folder.resolve("kept-open"), StandardOpenOption.WRITE)) {
            assertThat(node().ask("PUT", "/v1/files/kept-open", "\"new\"").statusCode())
                    .isEqualTo(200);
            index = "/v1/placed/" + json("/v1/status").path("commitIndex").asLong() + "?wait=20";

            HttpResponse<String> all = get(index);
            assertThat(all.statusCode()).isEqualTo(204);
            assertThat(all.headers().firstValue("Lockstep-Unplaced")).hasValue("1");
            HttpResponse<String> other = get(index + "&path=d/a%20b");
            assertThat(other.statusCode()).isEqualTo(204);
            assertThat(other.headers().firstValue("Lockstep-Unplaced")).isEmpty();
            HttpResponse<String> itself = get(index + "&path=kept-open");
            assertThat(itself.statusCode()).isEqualTo(504);
            assertThat(itself.body()).contains("kept-open: a program has it open for writing");
            assertThat(get(index + "&path=../x").statusCode()).isEqualTo(400);

            assertThat(json("/v1/status").path("inSync").asBoolean()).isFalse();
        }
        String closed = index + "&path=kept-open";
        Awaitility.await().until(() -> get(closed).statusCode() == 204);
    }
}
