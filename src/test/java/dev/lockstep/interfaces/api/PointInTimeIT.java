package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests two features on a real node: reading the folder as it was at an earlier time, and rewinding the folder
/// to that time.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class PointInTimeIT {
    @TempDir
    private Path home;

    private @Nullable LoneNode started;

    @BeforeEach
    void start() throws Exception {
        started = new LoneNode(home);
    }

    @AfterEach
    void stop() throws Exception {
        node().close();
    }

    private LoneNode node() {
        return Objects.requireNonNull(started);
    }

    private static List<String> texts(JsonNode array, String... fields) {
        List<String> texts = new ArrayList<>();
        for (JsonNode each : array) {
            List<String> parts = new ArrayList<>();
            for (String field : fields) {
                parts.add(each.path(field).asString());
            }
            texts.add(String.join(" ", parts));
        }
        return texts;
    }

    @Test
    void directoriesAndFilesCanBeReadAtAnEarlierLogIndex() throws Exception {
        Path team = Files.createDirectory(node().folder().resolve("team"));
        Files.writeString(team.resolve("a"), "one");
        Files.writeString(team.resolve("b"), "two");
        long then = node().sync();
        Files.writeString(team.resolve("a"), "changed");
        Files.delete(team.resolve("b"));
        Files.move(team, node().folder().resolve("crew"));
        Files.writeString(node().folder().resolve("crew/c"), "new");
        node().sync();

        assertThat(texts(node().json("/v1/list/team?at=" + then).path("entries"), "name", "size"))
                .containsExactly("a 3", "b 3");
        assertThat(texts(node().json("/v1/list?at=" + then).path("entries"), "name", "files"))
                .containsExactly("team 2");
        assertThat(node().get("/v1/files/team/a?at=" + then).body()).isEqualTo("one");
        assertThat(node().get("/v1/files/team/b?at=" + then).body()).isEqualTo("two");
        assertThat(node().get("/v1/files/crew/a?at=" + Instant.now().plusSeconds(60))
                        .body())
                .isEqualTo("changed");
        assertThat(node().get("/v1/files/crew/a?at=" + then).statusCode()).isEqualTo(404);
        assertThat(node().get("/v1/list/team?at=1000000").body()).contains("not reached index 1000000");
        assertThat(node().get("/v1/list/team?at=friday").body()).contains("2026-12-21T13:00:00Z");
        assertThat(node().json("/v1/list?at=2001-01-01T00:00:00Z").path("entries"))
                .isEmpty();
    }

    @Test
    void journalListsTheNewestChangesFirst() throws Exception {
        for (int i = 0; i < 5; i++) {
            Files.writeString(node().folder().resolve("f" + i), "text " + i);
            node().sync();
        }
        Files.delete(node().folder().resolve("f0"));
        node().sync();

        JsonNode newest = node().json("/v1/journal?limit=3").path("changes");
        assertThat(texts(newest, "what", "path")).containsExactly("deleted f0", "created f4", "created f3");
        String before = newest.get(2).path("index").asString();
        assertThat(texts(node().json("/v1/journal?before=" + before).path("changes"), "path"))
                .containsExactly("f2", "f1", "f0");
        assertThat(texts(node().json("/v1/journal?since=" + before).path("changes"), "path"))
                .containsExactly("f0", "f4");
        assertThat(texts(node().json("/v1/journal/f0").path("changes"), "what")).containsExactly("deleted", "created");
        assertThat(node().json("/v1/journal?what=deleted").path("changes")).hasSize(1);
        assertThat(node().json("/v1/journal?node=node2").path("changes")).isEmpty();
        assertThat(node().get("/v1/journal?what=lost").body()).contains("created, edited, moved");
    }

    @Test
    void timelineCountsChangesAndListsLargeDeletions() throws Exception {
        Path team = Files.createDirectory(node().folder().resolve("team"));
        for (int i = 0; i < 5; i++) {
            Files.writeString(team.resolve("f" + i), "text " + i);
        }
        Files.writeString(node().folder().resolve("other"), "text");
        node().sync();
        for (int i = 0; i < 5; i++) {
            Files.delete(team.resolve("f" + i));
        }
        Files.delete(team);
        long last = node().sync();

        Instant now = Instant.now();
        String times = "&from=" + now.minusSeconds(3_000) + "&to=" + now.plusSeconds(3_000);
        JsonNode timeline = node().json("/v1/timeline?buckets=6" + times);
        assertThat(texts(timeline.path("buckets"), "made", "edited", "deleted"))
                .hasSize(6)
                .contains("7 0 6")
                .filteredOn(part -> !part.equals("0 0 0"))
                .hasSize(1);
        JsonNode deletion = timeline.path("deletions").get(0);
        assertThat(deletion.path("path").asString()).isEqualTo("team");
        assertThat(deletion.path("files").asInt()).isEqualTo(5);
        assertThat(deletion.path("index").asLong()).isBetween(1L, last);
        assertThat(texts(node().json("/v1/timeline/other?buckets=1" + times).path("buckets"), "made"))
                .containsExactly("1");
        assertThat(node().get("/v1/timeline?from=friday").statusCode()).isEqualTo(400);
    }

    private JsonNode rewound(String path, String wish) throws Exception {
        String answer = node().post("/v1/rewind/" + path, wish).body();
        return JsonMapper.shared()
                .readTree(answer.lines().reduce((_, last) -> last).orElseThrow());
    }

    @Test
    void directoryCanBeRewoundAndTheRewindCanBeUndone() throws Exception {
        Path team = Files.createDirectory(node().folder().resolve("team"));
        Files.createDirectory(team.resolve("photos"));
        Files.writeString(team.resolve("photos/a"), "photo");
        Files.writeString(team.resolve("plan"), "old");
        Files.writeString(team.resolve("notes"), "notes");
        long then = node().sync();
        Files.delete(team.resolve("photos/a"));
        Files.delete(team.resolve("photos"));
        Files.writeString(team.resolve("plan"), "new");
        node().sync();
        Files.move(team.resolve("notes"), team.resolve("old-notes"));
        Files.writeString(team.resolve("added"), "text");
        Files.writeString(node().folder().resolve("other"), "text");
        long now = node().sync();

        JsonNode plan = rewound("team", "{\"to\": \"" + then + "\"}");
        assertThat(plan.path("at").asLong()).isEqualTo(then);
        assertThat(plan.path("last").path("path").asString()).startsWith("team/");
        assertThat(List.of("back", "older", "moved", "gone", "lost").stream()
                        .map(kind -> plan.path(kind).asInt()))
                .containsExactly(1, 1, 1, 1, 0);
        assertThat(plan.path("some").path("back").get(0).asString()).isEqualTo("team/photos/");
        assertThat(plan.path("some").path("moved").get(0).asString()).isEqualTo("team/old-notes -> team/notes");
        assertThat(team.resolve("added")).exists();

        JsonNode made = rewound("team", "{\"to\": " + then + ", \"plan\": false}");
        assertThat(made.path("done").asInt())
                .isEqualTo(5)
                .isEqualTo(made.path("of").asInt());
        assertThat(made.path("left")).isEmpty();
        node().sync();
        Awaitility.await()
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(texts(team)).containsExactly("notes notes", "photos", "plan old"));
        assertThat(node().folder().resolve("other")).exists();

        assertThat(made.path("undo").asLong()).isGreaterThanOrEqualTo(now);
        rewound("team", "{\"to\": " + made.path("undo").asString() + ", \"plan\": false}");
        Awaitility.await()
                .ignoreExceptions()
                .untilAsserted(
                        () -> assertThat(texts(team)).containsExactly("added text", "old-notes notes", "plan new"));
    }

    private static List<String> texts(Path directory) throws IOException {
        List<String> texts = new ArrayList<>();
        try (Stream<Path> all = Files.list(directory)) {
            for (Path each : all.sorted().toList()) {
                texts.add(each.getFileName() + (Files.isDirectory(each) ? "" : " " + Files.readString(each)));
            }
        }
        return texts;
    }

    @Test
    void invalidRewindRequestIsRefused() throws Exception {
        Files.writeString(node().folder().resolve("a"), "one");
        node().sync();

        assertThat(node().post("/v1/rewind", "{}").statusCode()).isEqualTo(400);
        assertThat(node().post("/v1/rewind", "{\"to\": \"friday\"}").body()).contains("2026-12-21T13:00:00Z");
        assertThat(node().post("/v1/rewind", "{\"to\": 1000000}").statusCode()).isEqualTo(404);
        assertThat(node().post("/v1/rewind/nothing", "{\"to\": 1}").statusCode())
                .isEqualTo(404);
    }

    @Test
    void oldFileCanBeRestoredAfterAnotherFileTakesItsName() throws Exception {
        Path report = node().folder().resolve("report");
        node().write("report");
        long then = node().sync();
        node().write("new");
        Files.move(report, report.resolveSibling("old"));
        node().sync();
        Files.move(report.resolveSibling("new"), report);
        node().sync();
        node().delete("old");

        assertThat(node().post("/v1/rewind/report", "{\"to\":" + then + "}").body())
                .contains("\"older\":[\"report\"]");
        assertThat(node().post("/v1/restore/report", "{}").statusCode()).isEqualTo(200);
        assertThat(node().get("/v1/files/report").body()).isEqualTo("report");
    }
}
