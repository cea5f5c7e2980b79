package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.it.Shell;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

/// Tests the API with the standard tools `unzip` and `curl`. All tests share one node, and each test uses its own
/// directory.
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class StandardsIT {
    private static final byte[] LARGE = new byte[1_000_000];

    @TempDir
    private static Path home;

    private static @Nullable LoneNode started;

    @BeforeAll
    static void start() throws Exception {
        new Random(1).nextBytes(LARGE);
        Files.write(home.resolve("large"), LARGE);
        started = new LoneNode(home);
    }

    @AfterAll
    static void stop() throws IOException {
        node().close();
    }

    private static LoneNode node() {
        return Objects.requireNonNull(started);
    }

    /// Runs a shell script in which `$API` is the URL of the node's API and `$F` is the path of its folder.
    private static String sh(String script) throws Exception {
        return Shell.in(
                        home,
                        "API=%s F=%s no_proxy=127.0.0.1; export no_proxy\n%s"
                                .formatted(node().request("/v1").uri(), node().folder(), script))
                .strip();
    }

    private static HttpResponse<String> ask(String method, String path, String body, String... headers)
            throws Exception {
        HttpRequest request = HttpRequest.newBuilder(node().request(path).uri())
                .header("Content-Type", "application/json")
                .headers(headers)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        return node().client().send(request, HttpResponse.BodyHandlers.ofString());
    }

    @Test
    void unzipReadsNamesTimesAndModesOfAnArchive() throws Exception {
        node().write("zip/äöü 日本.txt", "zip/run.sh", "zip/private/key");
        sh("cd $F/zip; chmod 755 run.sh; chmod 600 private/key; chmod 700 private; touch -d @1780315201 run.sh");
        node().sync();

        String unpacked = sh("""
                curl -sf -o zip.zip $API/archive/zip
                TZ=Pacific/Chatham unzip -q zip.zip -d zip
                cd zip; stat -c '%a %n' * private/key; stat -c %Y run.sh""");

        assertThat(unpacked.lines())
                .containsExactlyInAnyOrder(
                        "644 äöü 日本.txt", "755 run.sh", "700 private", "600 private/key", "1780315201");
    }

    /// Starts a download and reads only the response headers, so that the node blocks with most of the body
    /// unsent.
    private static Socket beginToDownload(String address) throws Exception {
        // Delete the copies in the node's state directory, so that the node has to send the file from the folder.
        sh("find state/staged state/history -type f -size +10M -delete");
        Socket slow = new Socket();
        slow.setReceiveBufferSize(64 << 10);
        slow.connect(new InetSocketAddress(
                InetAddress.getLoopbackAddress(), node().request("/").uri().getPort()));
        slow.getOutputStream()
                .write(("GET " + address + " HTTP/1.0\r\nHost: localhost\r\n\r\n").getBytes(StandardCharsets.UTF_8));
        assertThat(Guest.upTo("\r\n\r\n", slow.getInputStream())).contains(" 200 ");
        return slow;
    }

    private static byte[] noise(int seed) {
        byte[] bytes = new byte[12_000_000];
        new Random(seed).nextBytes(bytes);
        return bytes;
    }

    @Test
    void downloadOfAGrowingFileContainsOnlyTheCommittedBytes() throws Exception {
        Path log = Files.write(
                Files.createDirectory(node().folder().resolve("logs")).resolve("access.log"), noise(2));
        node().sync();
        String revision =
                node().json("/v1/history/logs/access.log").path("current").asString();

        try (Socket file = beginToDownload("/v1/files/logs/access.log");
                Socket archive = beginToDownload("/v1/archive/logs")) {
            Files.writeString(log, "one more line\n", StandardOpenOption.APPEND);

            assertThat(Arrays.mismatch(file.getInputStream().readAllBytes(), noise(2)))
                    .isEqualTo(-1);
            Files.copy(archive.getInputStream(), home.resolve("logs.zip"));
        }
        assertThat(sh("unzip -q logs.zip; unzip -Z1 logs.zip")).isEqualTo("access.log");
        assertThat(Arrays.mismatch(Files.readAllBytes(home.resolve("access.log")), noise(2)))
                .isEqualTo(-1);
        node().sync();
        sh("curl -sf $API/files/logs/access.log?revision=" + revision + " | cmp - access.log");
    }

    @Test
    void downloadIsAbortedIfTheFileIsOverwrittenMeanwhile() throws Exception {
        Files.write(node().folder().resolve("overwritten"), noise(3));
        node().sync();

        try (Socket file = beginToDownload("/v1/files/overwritten")) {
            sh("printf other | dd of=$F/overwritten bs=1 seek=11000000 conv=notrunc status=none");

            assertThat(file.getInputStream().readAllBytes().length).isLessThan(noise(3).length);
        }
    }

    @Test
    void headRequestForAnArchiveHasNoContentLength() throws Exception {
        node().write("head/file");

        assertThat(sh("curl -sfI $API/archive/head"))
                .contains("application/zip")
                .doesNotContainIgnoringCase("Content-Length");
    }

    @Test
    void headAndRangeRequestsDoNotReadTheWholeFile() throws Exception {
        sh("for i in $(seq 40); do cat large; done > $F/film");
        node().sync();
        String tag = ask("HEAD", "/v1/files/film", "", "Accept", "*/*")
                .headers()
                .firstValue("ETag")
                .orElseThrow();
        Map<List<String>, Integer> requests = Map.of(
                List.of("HEAD", "Accept", "*/*"), 200,
                List.of("GET", "Range", "bytes=0-1"), 206,
                List.of("GET", "If-None-Match", tag), 304);

        for (Map.Entry<List<String>, Integer> one : requests.entrySet()) {
            List<String> request = one.getKey();
            long least = Long.MAX_VALUE;
            // Measure the bytes read three times and take the minimum, because the node may be reading other
            // files at the same time.
            for (int round = 0; round < 3; round++) {
                long before = bytesRead();
                assertThat(ask(request.get(0), "/v1/files/film", "", request.get(1), request.get(2))
                                .statusCode())
                        .isEqualTo(one.getValue());
                least = Math.min(least, bytesRead() - before);
            }
            assertThat(least).as("%s", request).isLessThan(LARGE.length);
        }
    }

    private static long bytesRead() throws IOException {
        return Long.parseLong(
                Files.readAllLines(Path.of("/proc/self/io")).getFirst().replace("rchar: ", ""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tail -c +300001 large | curl -T - -H 'Lockstep-Offset: 300000'",
                "curl -C 300000 -T large",
                "curl -C 300000 -T large -H 'Lockstep-Offset: 300000'",
            })
    void curlCanResumeAnUpload(String command) throws Exception {
        String upload = "continued-upload" + Integer.toUnsignedString(command.hashCode());
        try (Socket broken = new Socket(
                InetAddress.getLoopbackAddress(), node().request("/").uri().getPort())) {
            broken.getOutputStream()
                    .write(
                            "PUT /v1/files/%s HTTP/1.1\r\nHost: localhost\r\nLockstep-Upload: %1$s\r\nContent-Length: %d\r\n\r\n"
                                    .formatted(upload, LARGE.length)
                                    .getBytes(StandardCharsets.UTF_8));
            broken.getOutputStream().write(LARGE, 0, 300_000);
            Awaitility.await("the node has received the first bytes")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> node().json("/v1/uploads/" + upload)
                                    .path("received")
                                    .asLong()
                            == 300_000);
        }
        String rest = " -s -o /dev/null -w %{http_code} -H 'Lockstep-Upload: " + upload + "' $API/files/" + upload;

        assertThat(sh("printf '' | curl -T - -H 'Lockstep-Offset: 300000'" + rest))
                .as("status for a resumed upload that is too short")
                .isEqualTo("400");
        assertThat(sh(command + rest)).isEqualTo("201");

        sh("curl -sf $API/files/" + upload + " | cmp - large");
    }

    @Test
    void apiRefusesToCreateIgnoredPaths() throws Exception {
        node().write("ignored/old.log", "ignored/file", "ignored/deleted.log");
        node().delete("ignored/deleted.log");
        Files.writeString(node().folder().resolve(".lockstepignore"), "/ignored/*.log\n/ignored/cache/\n");
        node().sync();

        assertThat(List.of(
                        node().ask("PUT", "/v1/files/ignored/new.log", "x"),
                        node().ask("PUT", "/v1/files/ignored/cache/new", "x"),
                        node().ask("PUT", "/v1/directories/ignored/cache", ""),
                        node().post("/v1/restore/ignored/deleted.log", ""),
                        node().post("/v1/copy/ignored/file", "{\"to\":\"ignored/copy.log\"}"),
                        node().post("/v1/move/ignored/file", "{\"to\":\"ignored/moved.log\"}")))
                .allSatisfy(answer -> {
                    assertThat(answer.statusCode())
                            .as(answer.request().toString())
                            .isEqualTo(409);
                    assertThat(answer.body()).contains("is ignored by line");
                });
        assertThat(node().ask("PUT", "/v1/files/ignored/old.log", "x").statusCode())
                .isEqualTo(200);
    }

    @Test
    void statusReportsAnInvalidPatternInTheListOfGeneratedFiles() throws Exception {
        node().write("generated/a.tmp");
        Files.writeString(node().folder().resolve(".lockstepgenerated"), "*.tmp # of the editor\n");

        assertThat(node().json("/v1/status").path("unsupported").toString())
                .contains(".lockstepgenerated", "write *.tmp");
    }

    @ParameterizedTest
    @ValueSource(strings = {"move", "copy"})
    void moveAndCopyRequestsRespectTheIfMatchHeader(String how) throws Exception {
        String tag = node().ask("PUT", "/v1/files/" + how + "/file", "x")
                .headers()
                .firstValue("ETag")
                .orElseThrow();
        String address = "/v1/" + how + "/" + how + "/file";
        String body = "{\"to\":\"" + how + "/other\"}";

        assertThat(ask("POST", address, body, "If-Match", "\"1.7\"").statusCode())
                .isEqualTo(412);
        assertThat(ask("POST", address, body, "If-Match", tag).statusCode()).isEqualTo(204);
    }

    @Test
    void waitCommandFailsInStrictModeIfAFileCannotBeWritten() throws Exception {
        assumeTrue(System.getProperty("user.name").equals("root"), "only root can make a file immutable");
        node().write("wait/fixed/file", "wait/free/file");
        sh("chattr +i $F/wait/fixed/file");
        try {
            node().sync();
            node().ask("PUT", "/v1/files/wait/fixed/file", "new");
            long index = JsonMapper.shared()
                    .readTree(node().post("/v1/sync", "{\"up\":true}").body())
                    .path("index")
                    .asLong();
            Map<String, Integer> expected = Map.of(
                    "", 0,
                    "--strict", 4,
                    "wait/fixed/file", 4,
                    "wait/free/file wait/fixed", 4,
                    "--strict wait/free", 0);
            for (Map.Entry<String, Integer> one : expected.entrySet()) {
                // Only a failure waits for the timeout. A success must not depend on the speed of the machine.
                String command = "%s wait %d --timeout %d --api %s %s"
                        .formatted(
                                Path.of("lockstep").toAbsolutePath(),
                                index,
                                one.getValue() == 0 ? 30 : 1,
                                node().request("/").uri().getAuthority(),
                                one.getKey());
                Shell.Ended ended = Shell.run(home, List.of("sh", "-c", command), Duration.ofMinutes(1));
                assertThat(ended.code()).as("%s: %s", command, ended.output()).isEqualTo(one.getValue());
                assertThat(ended.output()).contains("wait/fixed/file");
            }
        } finally {
            sh("chattr -i $F/wait/fixed/file");
        }
    }
}
