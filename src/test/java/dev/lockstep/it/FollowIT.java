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

/// A follower that builds a tree of its own from the changes alone, while nodes are killed and it goes from one to the
/// other: what it has is the folder.
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class FollowIT {
    private static final Duration SOON = Duration.ofMinutes(2);

    /// Type and digest by path.
    private final TreeMap<String, String> tree = new TreeMap<>();

    private long index;
    private int lines;

    @Test
    void aFollowerMissesNothing() throws Exception {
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

    /// Creates, edits, renames and deletes in a few directories; what is not there is left alone.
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
            // Another node was faster, or something has the name.
        }
    }

    private void takeFrom(Node node) throws IOException, InterruptedException {
        HttpResponse<String> answer;
        try {
            answer = node.face().get("/v1/changes?wait=1&limit=200&since=" + index);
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

    /// The lines of one index: first everything leaves its old path, then it gets its new one.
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

    /// Where it was, if it is not there any more.
    private static String old(JsonNode line) {
        return line.path("what").asString().matches("deleted|forgotten")
                ? path(line)
                : line.path("from").asString("");
    }

    private static Map<String, String> entries(Node node) throws IOException, InterruptedException {
        TreeMap<String, String> entries = new TreeMap<>();
        for (String text : node.face().get("/v1/entries").body().split("\n")) {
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
