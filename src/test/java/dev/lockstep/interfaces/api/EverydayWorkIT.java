package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests the requests that the dashboard's file browser sends: archives, copies, byte ranges, long listings,
/// interrupted uploads, and the authors of changes. All tests share one node, and each test uses its own
/// directory.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class EverydayWorkIT {
    private static final byte[] LARGE = new byte[700_000];

    @TempDir
    private static Path home;

    private static @Nullable LoneNode started;

    @BeforeAll
    static void start() throws Exception {
        new Random(1).nextBytes(LARGE);
        started = new LoneNode(home);
    }

    @AfterAll
    static void stop() throws IOException {
        node().close();
    }

    private static LoneNode node() {
        return Objects.requireNonNull(started);
    }

    private static HttpResponse<byte[]> ask(String method, String path, byte[] body, String... headers)
            throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        node().request(path).uri())
                .method(method, HttpRequest.BodyPublishers.ofByteArray(body));
        return node().client()
                .send(
                        (headers.length == 0 ? request : request.headers(headers)).build(),
                        HttpResponse.BodyHandlers.ofByteArray());
    }

    private static HttpResponse<byte[]> get(String path, String... headers) throws Exception {
        return ask("GET", path, new byte[0], headers);
    }

    private static Map<String, byte[]> unpacked(String path) throws Exception {
        Map<String, byte[]> entries = new TreeMap<>();
        try (ZipInputStream zip =
                new ZipInputStream(new ByteArrayInputStream(get(path).body()))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                entries.put(entry.getName(), zip.readAllBytes());
            }
        }
        return entries;
    }

    @Test
    void zipDownloadContainsTheSelectedFilesAndDirectories() throws Exception {
        node().write("zip/a.txt", "zip/Größe/b.txt", "zip/..\\c");
        Files.write(node().folder().resolve("zip/Größe/large.jpg"), LARGE);
        Files.createDirectory(node().folder().resolve("zip/empty"));
        Files.createSymbolicLink(node().folder().resolve("zip/link"), Path.of("a.txt"));
        node().sync();

        Map<String, byte[]> all = unpacked("/v1/archive/zip");

        assertThat(all)
                .containsOnlyKeys(
                        "a.txt", "Größe/", "Größe/b.txt", "Größe/large.jpg", "empty/", "..%5cc", "LEFT OUT.txt");
        assertThat(all.get("Größe/large.jpg")).isEqualTo(LARGE);
        assertThat(all.get("a.txt")).asString().isEqualTo("zip/a.txt");
        assertThat(all.get("LEFT OUT.txt")).asString().isEqualTo("link: a link to a.txt\n");
        assertThat(unpacked("/v1/archive/zip?name=a.txt&name=empty")).containsOnlyKeys("a.txt", "empty/");
        assertThat(unpacked("/v1/archive/zip/Gr%C3%B6%C3%9Fe?except=b.txt")).containsOnlyKeys("large.jpg");
        assertThat(get("/v1/archive/zip/a.txt").statusCode()).isEqualTo(404);
    }

    @Test
    void copyRequestPreservesContentAndPermissionsAndNeverOverwritesAFile() throws Exception {
        node().write("copy/small");
        Files.setPosixFilePermissions(
                Files.write(node().folder().resolve("copy/large"), LARGE),
                PosixFilePermissions.fromString("rw-------"));
        node().sync();

        assertThat(node().post("/v1/copy/copy/large", "{\"to\":\"copy/new/large\"}")
                        .statusCode())
                .isEqualTo(204);
        assertThat(node().post("/v1/copy/copy/small", "{\"to\":\"copy/new/small\"}")
                        .statusCode())
                .isEqualTo(204);
        assertThat(node().post("/v1/copy/copy/small", "{\"to\":\"copy/large\"}").body())
                .contains("copy/large is there already", "\"code\":\"already-exists\"");
        assertThat(node().post("/v1/copy/copy", "{\"to\":\"copy/inside\"}").statusCode())
                .isEqualTo(409);

        node().post("/v1/sync", "{\"all\":true}");
        assertThat(node().folder().resolve("copy/new/large")).hasBinaryContent(LARGE);
        assertThat(Files.getPosixFilePermissions(node().folder().resolve("copy/new/large")))
                .hasSize(2);
        assertThat(node().folder().resolve("copy/new/small")).hasContent("copy/small");
        assertThat(node().folder().resolve("copy/large")).hasBinaryContent(LARGE);
    }

    @Test
    void rangeRequestReturnsPartialContentUnlessTheIfRangeHeaderIsStale() throws Exception {
        ask("PUT", "/v1/files/range/film.MP4", LARGE);
        String file = "/v1/files/range/film.MP4";

        HttpResponse<byte[]> part = get(file + "?show=true", "Range", "bytes=100000-299999");

        assertThat(part.statusCode()).isEqualTo(206);
        assertThat(part.body()).isEqualTo(Arrays.copyOfRange(LARGE, 100_000, 300_000));
        assertThat(part.headers().firstValue("Content-Range")).contains("bytes 100000-299999/700000");
        assertThat(part.headers().firstValue("Content-Type")).contains("video/mp4");
        assertThat(get(file, "Range", "bytes=-5").body()).isEqualTo(Arrays.copyOfRange(LARGE, 699_995, 700_000));
        assertThat(get(file, "Range", "bytes=700000-").statusCode()).isEqualTo(416);
        assertThat(get(file, "Range", "bytes=5-", "If-Range", "\"1.0\"").body()).isEqualTo(LARGE);
    }

    @Test
    void htmlAndSvgFilesAreNeverDisplayedInline() throws Exception {
        node().write("show/page.html", "show/picture.svg");

        for (String name : List.of("page.html", "picture.svg")) {
            assertThat(get("/v1/files/show/" + name + "?show=true").headers().firstValue("Content-Disposition"))
                    .contains("attachment");
        }
    }

    @Test
    void directoryListingCanBePaginatedByFileName() throws Exception {
        node().write("list/a", "list/a b", "list/ab", "list/b", "list/c");

        JsonNode first = node().json("/v1/list/list?limit=1");
        JsonNode second = node().json("/v1/list/list?limit=2&after=a");
        JsonNode last = node().json("/v1/list/list?limit=2&after=ab");

        assertThat(Stream.of(first, second, last).flatMap(part -> part.findValuesAsString("name").stream()))
                .containsExactly("a", "a b", "ab", "b", "c");
        assertThat(Stream.of(first, second, last)
                        .map(part -> part.path("isWhole").asBoolean()))
                .containsExactly(false, false, true);
    }

    /// Sends the first bytes of an upload, and waits until the node has received them.
    private static Socket begin(String path, String upload, int bytes) throws Exception {
        Socket socket = new Socket(
                InetAddress.getLoopbackAddress(), node().request("/").uri().getPort());
        socket.getOutputStream()
                .write(("PUT " + path + " HTTP/1.1\r\nHost: localhost\r\nLockstep-Upload: " + upload
                                + "\r\nContent-Length: " + LARGE.length + "\r\n\r\n")
                        .getBytes(StandardCharsets.UTF_8));
        socket.getOutputStream().write(LARGE, 0, bytes);
        Awaitility.await("the node has received the first bytes")
                .atMost(Duration.ofMinutes(1))
                .until(() -> received(upload) == bytes);
        return socket;
    }

    private static long received(String upload) throws Exception {
        return node().json("/v1/uploads/" + upload).path("received").asLong();
    }

    private static int finish(String path, String upload, int offset) throws Exception {
        return ask(
                        "PUT",
                        path,
                        Arrays.copyOfRange(LARGE, offset, LARGE.length),
                        "Lockstep-Upload",
                        upload,
                        "Lockstep-Offset",
                        "" + offset)
                .statusCode();
    }

    @ParameterizedTest
    @CsvSource({"true, 300000", "false, 300000", "true, 250000", "false, 0"})
    void uploadCanResumeAfterADisconnect(boolean isNoticed, int offset) throws Exception {
        String upload = "upload-of-" + isNoticed + "-from-" + offset;
        String path = "/v1/files/upload/" + upload;
        Socket broken = begin(path, upload, 300_000);
        try {
            if (isNoticed) {
                broken.shutdownOutput();
                byte[] _ = broken.getInputStream().readNBytes(1);
            }
            assertThat(get(path).statusCode()).isEqualTo(404);
            // This request has no body. The server would close the connection instead of reading a refused body.
            assertThat(ask("PUT", path, new byte[0], "Lockstep-Upload", upload, "Lockstep-Offset", "300001")
                            .statusCode())
                    .isEqualTo(400);

            assertThat(finish(path, upload, offset)).isEqualTo(201);
        } finally {
            broken.close();
        }
        assertThat(get(path).body()).isEqualTo(LARGE);
        assertThat(received(upload)).isZero();
    }

    @Test
    void fileCanBeDownloadedImmediatelyAfterUpload() throws Exception {
        List<Callable<Object>> people = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            String path = "/v1/files/fresh/" + i;
            byte[] bytes = Arrays.copyOfRange(LARGE, i, i + 40_000);
            people.add(() -> {
                ask("PUT", path, bytes);
                return assertThat(get(path).statusCode()).isEqualTo(200);
            });
        }
        try (ExecutorService threads = Executors.newFixedThreadPool(8)) {
            for (Future<Object> read : threads.invokeAll(people)) {
                Object _ = read.get();
            }
        }
    }

    @Test
    void cancelledUploadLeavesNoStagedData() throws Exception {
        begin("/v1/files/cancelled", "an-upload-to-be-cancelled", 200_000).close();

        node().ask("DELETE", "/v1/uploads/an-upload-to-be-cancelled", "");

        assertThat(received("an-upload-to-be-cancelled")).isZero();
        assertThat(home.resolve("state/staged")).isDirectoryNotContaining("glob:**/upload*");
    }

    @Test
    void journalAttributesConcurrentWritesToTheRightUsers() throws Exception {
        List<Callable<Object>> writes = new ArrayList<>();
        for (String name : List.of("alice", "bob")) {
            String secret = "Bearer "
                    + JsonMapper.shared()
                            .readTree(node().post("/v1/access/add", "{\"name\":\"" + name + "\",\"role\":\"write\"}")
                                    .body())
                            .path("command")
                            .asString();
            assertThat(get("/v1/me", "Authorization", secret).body())
                    .asString()
                    .contains("\"name\":\"" + name + "\",\"role\":\"write\"");
            IntStream.range(0, 20)
                    .forEach(i -> writes.add(
                            () -> ask("PUT", "/v1/files/who/" + name + i, new byte[1], "Authorization", secret)));
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            threads.invokeAll(writes);
        }

        assertThat(node().json("/v1/journal/who?who=alice&only=[ab]*").findValuesAsString("path"))
                .hasSize(20)
                .allMatch(path -> path.startsWith("who/alice"));
    }

    @Test
    void fileChangeCanBeUndoneUnlessTheFileWasEditedAgain() throws Exception {
        node().write("undo/edited", "undo/twice", "undo/gone/deleted");
        for (String name : List.of("edited", "twice")) {
            node().ask("PUT", "/v1/files/undo/" + name, "second");
        }
        node().ask("DELETE", "/v1/directories/undo/gone", "");
        JsonNode lines = node().json("/v1/journal/undo?only=edited&only=twice&only=deleted&limit=3")
                .path("changes");
        node().ask("PUT", "/v1/files/undo/twice", "third");

        for (JsonNode line : lines) {
            long index = line.path("index").asLong();
            String path = line.path("path").asString();
            if (line.path("what").asString().equals("deleted")) {
                node().post(
                                "/v1/restore/" + path + "?revision="
                                        + line.path("revision").asString(),
                                "{}");
                continue;
            }
            node().post("/v1/rewind/" + path, "{\"to\":\"" + (index - 1) + "\",\"now\":" + index + ",\"plan\":false}");
        }

        assertThat(node().get("/v1/files/undo/edited").body()).isEqualTo("undo/edited");
        assertThat(node().get("/v1/files/undo/twice").body()).isEqualTo("third");
        assertThat(node().get("/v1/files/undo/gone/deleted").body()).isEqualTo("undo/gone/deleted");
    }
}
