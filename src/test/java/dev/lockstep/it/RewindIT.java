package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.benchmark.Goals;
import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// A script has overwritten many files. One rewind restores them while users continue to work, and a second
/// rewind undoes the first.
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class RewindIT {
    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.inThisJvm();

    private static final Duration SOON = Duration.ofMinutes(3);
    private static final Duration EDIT_EVERY = Duration.ofMillis(50);

    private final LocalCluster cluster = SHARED.cluster();

    @Test
    void rewindRestoresAllFilesAndKeepsConcurrentEdits() throws Exception {
        rewind(300);
    }

    @Test
    void thousandsOfFilesAreRestored() throws Exception {
        int files = Effort.of(2_000, 10_000);
        Goals.report("a rewind of " + files + " files", rewind(files), Duration.ofMinutes(1));
    }

    @Test
    void deletedSubdirectoryReturnsWithItsParent() throws Exception {
        Area area = SHARED.area();
        Shell.in(area.on(1), "mkdir -p a/b && echo one > a/b/f && echo two > a/other");
        cluster.awaitSame(SOON);
        Shell.in(area.on(1), "rm -r a");
        cluster.awaitSame(SOON);

        cluster.node(2)
                .httpApi()
                .post("/v1/rewind/" + area.name() + "/a/b", "{\"to\": \"deletion\", \"plan\": false}", SOON);

        cluster.awaitSame(SOON);
        assertThat(image(area.on(1))).containsOnlyKeys("", "a", "a/b", "a/b/f");
    }

    @Test
    void markOfAnotherClusterSelectsNothingAndCanBeReplaced() throws Exception {
        Node node = cluster.node(1);
        String index = index(node);
        Files.writeString(node.folder().resolve(".lockstepmarks"), "backup " + index + " 2020-01-01T00:00:00Z\n");
        cluster.awaitSame(SOON);

        assertThat(command(node, "ls --at backup").output()).contains("is not in the journal of this cluster");

        assertThat(command(node, "mark backup").output()).contains("backup is log index");
        assertThat(command(node, "mark --json").output()).contains("{\"backup\":");
    }

    private static Shell.Ended command(Node node, String words) throws Exception {
        return Launch.command(node.folder(), (words + " --api " + node.http()).split(" "));
    }

    /// @return the time from the rewind request until all nodes have all restored files
    private Duration rewind(int files) throws Exception {
        Area area = SHARED.area();
        Random random = new Random(files);
        create(area, files, random);
        cluster.awaitSame(SOON);
        Map<String, String> then = image(area.on(1));
        String moment = index(cluster.node(1));
        overwrite(area, files);
        cluster.awaitSame(SOON);
        Map<String, String> before = image(area.on(1));
        assertThat(before).isNotEqualTo(then);

        String wish = "{\"to\": " + moment + ", \"now\": "
                + rewound(2, area, "{\"to\": " + moment + "}").path("now").asString() + ", \"plan\": false}";
        Editor editor = new Editor(area.on(2), files);
        JsonNode result;
        Map<String, String> edited;
        long begunNanos = System.nanoTime();
        try (Rhythm _ = Rhythm.start(EDIT_EVERY, Integer.MAX_VALUE, _ -> editor.save())) {
            result = rewound(3, area, wish);
            edited = editor.end();
        }
        cluster.awaitSame(SOON);
        Duration took = Duration.ofNanos(System.nanoTime() - begunNanos);
        System.out.println(files + " files were back after " + took.toMillis() + " ms, with " + edited.size()
                + " edits meanwhile: " + result);

        assertKept(area, edited);
        assertThat(without(image(area.on(1)), edited)).isEqualTo(without(then, edited));
        rewound(1, area, "{\"to\": " + result.path("undo").asString() + ", \"plan\": false}");
        cluster.awaitSame(SOON);
        assertThat(without(image(area.on(1)), edited)).isEqualTo(without(before, edited));
        return took;
    }

    private static void create(Area area, int files, Random random) throws IOException {
        for (int i = 0; i < files; i++) {
            Path file = area.on(1).resolve("d" + i % 20 + "/f" + i);
            Files.createDirectories(file.getParent());
            Files.writeString(file, "text " + i + "\n".repeat(random.nextInt(2_000)));
            Files.setPosixFilePermissions(
                    file, PosixFilePermissions.fromString(i % 3 == 0 ? "rwxr-x---" : "rw-r--r--"));
            Files.setLastModifiedTime(file, FileTime.from(Instant.ofEpochSecond(1_000_000_000 + i, i * 1_000L)));
        }
    }

    /// Overwrites all files, renames one directory, and deletes another directory.
    private static void overwrite(Area area, int files) throws IOException, InterruptedException {
        for (int i = 0; i < files; i++) {
            Files.writeString(area.on(1).resolve("d" + i % 20 + "/f" + i), "encrypted " + i);
        }
        Files.move(area.on(1).resolve("d1"), area.on(1).resolve("moved"));
        Shell.in(area.on(1), "rm -r d2");
    }

    /// Simulates a user who edits existing files and creates new ones on another node.
    private static final class Editor {
        private final Path folder;
        private final int files;
        private final Random random = new Random(1);
        private final Map<String, String> edited = new TreeMap<>();
        private boolean isOver;

        private Editor(Path folder, int files) {
            this.folder = folder;
            this.files = files;
        }

        private synchronized void save() throws IOException {
            int i = random.nextInt(files);
            String path = "d" + (3 + i % 10) + (i % 2 == 0 ? "/f" + i / 20 * 20 : "/new" + i);
            if (!isOver && !edited.containsKey(path)) {
                String text = "by somebody " + edited.size();
                Files.writeString(folder.resolve(path), text);
                edited.put(path, text);
            }
        }

        /// @return the texts of all saved files, by path
        private synchronized Map<String, String> end() {
            isOver = true;
            return edited;
        }
    }

    /// Sends a rewind request to a node, and returns the last line of the response.
    private JsonNode rewound(int node, Area area, String wish) {
        try {
            HttpResponse<String> answer = cluster.node(node).httpApi().post("/v1/rewind/" + area.name(), wish, SOON);
            assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
            return JsonMapper.shared()
                    .readTree(answer.body().lines().reduce((_, last) -> last).orElseThrow());
        } catch (IOException | InterruptedException failed) {
            throw new IllegalStateException(failed);
        }
    }

    private static String index(Node node) throws Exception {
        return node.httpApi().sync(false, SOON).body().replaceAll("(?s).*\"index\":(\\d+).*", "$1");
    }

    private static void assertKept(Area area, Map<String, String> edited) throws IOException {
        List<String> texts = new ArrayList<>();
        try (var all = Files.walk(area.on(1))) {
            for (Path file : all.filter(Files::isRegularFile).toList()) {
                texts.add(Files.readString(file));
            }
        }
        assertThat(texts).containsAll(edited.values());
    }

    private static Map<String, String> without(Map<String, String> image, Map<String, String> edited) {
        Map<String, String> rest = new TreeMap<>(image);
        rest.keySet().removeAll(edited.keySet());
        rest.keySet().removeIf(path -> path.contains("(conflict "));
        return rest;
    }

    /// Returns the digest, the permissions and the mtime of every file, by path.
    private static Map<String, String> image(Path directory) throws IOException {
        Map<String, String> image = new TreeMap<>();
        try (var all = Files.walk(directory)) {
            for (Path path : all.toList()) {
                image.put(directory.relativize(path).toString(), state(path));
            }
        }
        return image;
    }

    private static String state(Path path) throws IOException {
        try {
            String mode = PosixFilePermissions.toString(Files.getPosixFilePermissions(path));
            return Files.isDirectory(path)
                    ? mode
                    : mode + " " + Files.getLastModifiedTime(path) + " " + Sha256.of(path);
        } catch (NoSuchFileException gone) {
            return "";
        }
    }
}
