package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.File;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests writing files, deleting files and resolving conflicts over HTTP. The Raft log decides the outcome,
/// whichever node receives the request.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class UploadsIT {
    @RegisterExtension
    static final SharedCluster SHARED = new SharedCluster().embedding(2, 3);

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final int CLIENTS = 20;
    private static final int ROUNDS = Effort.of(3, 100);

    private final LocalCluster cluster = SHARED.cluster();

    private static String revision(HttpResponse<?> answer) {
        return answer.headers().firstValue("ETag").orElseThrow();
    }

    @Test
    void onlyOneConcurrentRequestToCreateAFileSucceeds() throws Exception {
        Area area = SHARED.area();
        List<String> paths = new ArrayList<>();
        try (ExecutorService clients = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int round = 0; round < ROUNDS; round++) {
                String path = "new/f" + round;
                paths.add(path);
                CyclicBarrier start = new CyclicBarrier(CLIENTS);
                List<CompletableFuture<Integer>> answers = new ArrayList<>();
                for (int client = 0; client < CLIENTS; client++) {
                    Node node = cluster.node(1 + client % 3);
                    byte[] body = ("client " + client).getBytes(StandardCharsets.UTF_8);
                    answers.add(CompletableFuture.supplyAsync(
                            () -> {
                                try {
                                    start.await();
                                    return node.httpApi()
                                            .put(area.name() + "/" + path, body, "If-None-Match", "*")
                                            .statusCode();
                                } catch (Exception failed) {
                                    throw new IllegalStateException(failed);
                                }
                            },
                            clients));
                }
                List<Integer> expected = new ArrayList<>(Collections.nCopies(CLIENTS - 1, 412));
                expected.add(201);
                assertThat(answers)
                        .extracting(CompletableFuture::join)
                        .as("round %d", round)
                        .containsExactlyInAnyOrderElementsOf(expected);
            }
        }
        cluster.awaitSame(SOON);
        paths.add("new");
        area.assertPaths(paths);
    }

    @Test
    void uploadsAndDeletionsOnOneNodeReachAllNodes() throws Exception {
        Area area = SHARED.area();
        HttpApiClient httpApi = cluster.node(2).httpApi();
        String path = area.name() + "/a%20b/c";
        byte[] large = new byte[(3 << 20) + 17];
        new Random(7).nextBytes(large);

        HttpResponse<String> made = httpApi.put(path, large);
        assertThat(made.statusCode()).as(made.body()).isEqualTo(201);
        for (Node node : cluster.running()) {
            area.awaitContent(node, "a b/c", large);
        }
        HttpResponse<String> replaced =
                httpApi.put(path, "short".getBytes(StandardCharsets.UTF_8), "If-Match", revision(made));
        assertThat(replaced.statusCode()).as(replaced.body()).isEqualTo(200);
        area.awaitContent("a b/c", "short");

        assertThat(cluster.node(3)
                        .httpApi()
                        .put(path, large, "If-Match", revision(made))
                        .statusCode())
                .isEqualTo(412);
        assertThat(cluster.node(3)
                        .httpApi()
                        .delete(path, "If-Match", revision(made))
                        .statusCode())
                .isEqualTo(412);
        assertThat(cluster.node(3)
                        .httpApi()
                        .delete(path, "If-Match", revision(replaced))
                        .statusCode())
                .isEqualTo(204);
        area.awaitAbsent("a b/c");
        assertThat(httpApi.delete(path).statusCode()).isEqualTo(404);
        cluster.awaitSame(SOON);
        area.assertPaths("a%20b");
    }

    @Test
    void uploadsAndDeletionsAreRefusedForInvalidOrConflictingPaths() throws Exception {
        Area area = SHARED.area();
        HttpApiClient httpApi = cluster.node(1).httpApi();
        byte[] body = {1};
        assertThat(httpApi.put(area.name(), body).statusCode()).isEqualTo(409);
        assertThat(httpApi.put("", body).statusCode()).isEqualTo(409);
        assertThat(httpApi.put(".lockstep/x", body).statusCode()).isEqualTo(409);
        assertThat(httpApi.put(area.name() + "/f", body).statusCode()).isEqualTo(201);
        assertThat(httpApi.put(area.name() + "/f/g", body).statusCode()).isEqualTo(409);
        assertThat(httpApi.put(area.name() + "/../f", body).statusCode()).isEqualTo(400);
        assertThat(httpApi.delete(area.name()).statusCode()).isEqualTo(409);
        area.assertPaths("f");
    }

    @Test
    void interruptedUploadLeavesNothingBehind() throws Exception {
        Area area = SHARED.area();
        Node node = cluster.node(1);
        URI address = URI.create("http://" + node.http());
        Path staged = node.state().resolve("staged");
        try (Socket socket = new Socket(address.getHost(), address.getPort())) {
            OutputStream out = socket.getOutputStream();
            out.write(("PUT /v1/files/" + area.name() + "/f HTTP/1.1\r\nHost: " + address.getAuthority()
                            + "\r\nContent-Length: 9000000\r\n\r\n")
                    .getBytes(StandardCharsets.US_ASCII));
            out.write(new byte[2_000_000]);
            out.flush();
            Await.until("the upload is being received", SOON, () -> hasLargeFile(staged));
        }
        Await.until("the partial upload is deleted", SOON, () -> !hasLargeFile(staged));
        assertThat(node.httpApi().get("/v1/files/" + area.name() + "/f").statusCode())
                .isEqualTo(404);
        area.assertPaths();
    }

    /// Returns whether the directory contains the partial upload, which is recognized by its size. Smaller files
    /// in `staged` belong to other changes.
    private static boolean hasLargeFile(Path directory) {
        File[] files = directory.toFile().listFiles();
        return files != null && Arrays.stream(files).anyMatch(file -> file.length() > 1_000_000);
    }

    @Test
    void conflictsAreResolvedWithOneRequest() throws Exception {
        Area area = SHARED.area();
        for (String keep : List.of("file", "copy", "both")) {
            String path = area.name() + "/" + keep + ".txt";
            JsonNode conflict = conflict(area, keep + ".txt");
            assertThat(conflict.path("file").asString()).isEqualTo(path);
            assertThat(conflict.path("copyNode").asString()).startsWith("node");
            String body = "{\"copy\":\"%s\",\"copyRevision\":\"%s\",\"fileRevision\":\"%s\",\"keep\":\"%s\"}";
            String copy = conflict.path("copy").asString();
            String copyRevision = conflict.path("copyRevision").asString();
            String fileRevision = conflict.path("fileRevision").asString();

            HttpApiClient httpApi = cluster.node(2).httpApi();
            String stale = body.formatted(copy, copyRevision, copyRevision, keep);
            assertThat(httpApi.post("/v1/conflicts/settle", stale, SOON).statusCode())
                    .isEqualTo(412);
            HttpResponse<String> settled =
                    httpApi.post("/v1/conflicts/settle", body.formatted(copy, copyRevision, fileRevision, keep), SOON);
            assertThat(settled.statusCode()).as(settled.body()).isEqualTo(200);
            assertThat(httpApi.post(
                                    "/v1/conflicts/settle",
                                    body.formatted(copy, copyRevision, fileRevision, keep),
                                    SOON)
                            .statusCode())
                    .isEqualTo(412);
            // The test reads the list of conflicts from another node, so wait until that node has caught up.
            cluster.awaitSame(SOON);
            assertThat(conflicts()).isEmpty();
        }
        assertThat(area.files(cluster.node(3))).hasSize(4).containsKeys("file.txt", "copy.txt", "both.txt");
    }

    private List<JsonNode> conflicts() throws Exception {
        String answer = cluster.node(1).httpApi().get("/v1/conflicts").body();
        List<JsonNode> conflicts = new ArrayList<>();
        JsonMapper.shared().readTree(answer).path("conflicts").forEach(conflicts::add);
        return conflicts;
    }

    /// Creates a conflict: two nodes write the same path concurrently, repeating this until a conflict copy
    /// exists.
    private JsonNode conflict(Area area, String name) throws Exception {
        for (int attempt = 0; conflicts().isEmpty(); attempt++) {
            cluster.node(1).stop();
            try {
                area.writeUnseen(cluster.node(1), name, "one " + attempt);
                area.writeUnseen(cluster.node(2), name, "two " + attempt);
                area.awaitContent(cluster.node(3), name, "two " + attempt);
            } finally {
                cluster.node(1).cont();
            }
            cluster.awaitSame(SOON);
        }
        return conflicts().getFirst();
    }
}
