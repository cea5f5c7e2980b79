package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests a client that reconstructs the tree only from `/v1/changes`, while nodes are killed and the client
/// switches between them. In the end, the client's tree must match the folder.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class FollowIT {
    private static final Duration SOON = Duration.ofMinutes(2);

    /// The client's tree: the type and the digest of each entry, by path.
    private final TreeMap<String, String> tree = new TreeMap<>();

    private long index;
    private int lines;

    @Test
    void clientOfTheChangeFeedMissesNoChange() throws Exception {
        int changes = Integer.getInteger("lockstep.changes", Effort.of(800, 20_000));
        Random random = new Random(changes);
        try (LocalCluster cluster = LocalCluster.founded()) {
            int killed = 0;
            for (int change = 1; change <= changes; change++) {
                Node node =
                        cluster.running().get(random.nextInt(cluster.running().size()));
                change(node.folder(), random);
                if (change % 50 == 0) {
                    takeFrom(cluster.running()
                            .get(random.nextInt(cluster.running().size())));
                }
                if (change % (changes / 4) == 0) {
                    cluster.startAll();
                    Node next = killed++ % 2 == 0
                            ? cluster.leader()
                            : cluster.followers().getFirst();
                    next.kill9();
                }
            }
            cluster.startAll();
            cluster.awaitSame(SOON);
            long last = cluster.node(1).commitIndex();
            while (index < last) {
                takeFrom(cluster.node(1 + random.nextInt(3)));
            }

            assertThat(tree).isEqualTo(entries(cluster.node(2)));
            assertThat(tree.keySet()).isEqualTo(inFolder(cluster.node(3).folder()));
            assertThat(lines).isGreaterThan(changes / 3);
        }
    }

    /// Creates, edits, renames or deletes a random entry in a few directories. Does nothing if the chosen entry
    /// does not exist.
    private static void change(Path folder, Random random) throws IOException {
        Path directory = folder.resolve("d" + random.nextInt(8));
        Path file = directory.resolve("f" + random.nextInt(30));
        try {
            switch (random.nextInt(10)) {
                case 0 -> Files.deleteIfExists(file);
                case 1 ->
                    Files.move(file, folder.resolve("d" + random.nextInt(8)).resolve("g" + random.nextInt(30)));
                case 2 -> Files.move(directory, folder.resolve("d" + random.nextInt(8)));
                default -> {
                    Files.createDirectories(directory);
                    Files.writeString(file, "text " + random.nextInt(1_000_000));
                }
            }
        } catch (FileSystemException gone) {
            // A change from another node has removed the source, or the target name is already in use.
        }
    }

    private void takeFrom(Node node) throws IOException, InterruptedException {
        HttpResponse<String> answer;
        try {
            answer = node.httpApi().get("/v1/changes?wait=1&limit=200&since=" + index);
        } catch (IOException killed) {
            return;
        }
        if (answer.statusCode() == 503) {
            return;
        }
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        JsonNode told = JsonMapper.shared().readTree(answer.body());
        List<JsonNode> step = new ArrayList<>();
        for (JsonNode line : told.path("changes")) {
            assertThat(line.path("index").asLong()).isGreaterThan(index);
            if (!step.isEmpty()
                    && step.getFirst().path("index").asLong()
                            != line.path("index").asLong()) {
                take(step);
                step.clear();
            }
            step.add(line);
        }
        take(step);
        assertThat(told.path("index").asLong()).isGreaterThanOrEqualTo(index);
        index = told.path("index").asLong();
    }

    /// Applies the changes of one commit to the client's tree. All changed entries are first removed from their
    /// old paths, and then added at their new paths.
    private void take(List<JsonNode> step) {
        lines += step.size();
        Map<String, TreeMap<String, String>> moved = new HashMap<>();
        List<JsonNode> leaving = step.stream()
                .filter(line -> !old(line).isEmpty())
                .sorted((one, other) -> old(other).length() - old(one).length())
                .toList();
        for (JsonNode line : leaving) {
            String old = old(line);
            assertThat(tree).as("%s", line).containsKey(old);
            TreeMap<String, String> below = new TreeMap<>(tree.subMap(old + "/", old + "0"));
            below.keySet().forEach(tree::remove);
            tree.remove(old);
            moved.put(old, below);
        }
        List<JsonNode> coming = step.stream()
                .filter(line -> !line.path("what").asString().matches("deleted|forgotten"))
                .sorted((one, other) -> path(one).length() - path(other).length())
                .toList();
        for (JsonNode line : coming) {
            tree.put(
                    path(line),
                    line.path("type").asString() + " " + line.path("digest").asString("-"));
            moved.getOrDefault(old(line), new TreeMap<>())
                    .forEach((path, what) ->
                            tree.put(path(line) + path.substring(old(line).length()), what));
        }
    }

    private static String path(JsonNode line) {
        return line.path("path").asString();
    }

    /// Returns the previous path of an entry that was moved or removed, or an empty string for other changes.
    private static String old(JsonNode line) {
        return line.path("what").asString().matches("deleted|forgotten")
                ? path(line)
                : line.path("from").asString("");
    }

    private static Map<String, String> entries(Node node) throws IOException, InterruptedException {
        TreeMap<String, String> entries = new TreeMap<>();
        for (String text : node.httpApi().get("/v1/entries").body().split("\n")) {
            JsonNode line = JsonMapper.shared().readTree(text);
            entries.put(
                    path(line),
                    line.path("type").asString() + " " + line.path("digest").asString("-"));
        }
        return entries;
    }

    private static Set<String> inFolder(Path folder) throws IOException {
        TreeSet<String> paths = new TreeSet<>();
        try (var all = Files.walk(folder)) {
            all.filter(path -> !path.equals(folder) && !path.startsWith(folder.resolve(".lockstep")))
                    .forEach(path -> paths.add(folder.relativize(path).toString()));
        }
        return paths;
    }
}
