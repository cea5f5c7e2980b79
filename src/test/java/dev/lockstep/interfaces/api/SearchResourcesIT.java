package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/// Tests searching for files by name and listing deleted files on a real node.
@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class SearchResourcesIT {
    @TempDir
    private Path home;

    private LoneNode node;

    @BeforeEach
    void start() throws Exception {
        node = new LoneNode(home);
    }

    @AfterEach
    void stop() throws Exception {
        node.close();
    }

    private List<String> found(String text) throws IOException, InterruptedException {
        List<String> found = new ArrayList<>();
        node.json("/v1/search?q=" + URLEncoder.encode(text, StandardCharsets.UTF_8))
                .path("found")
                .forEach(one -> found.add((one.path("isDeleted").asBoolean() ? "deleted " : "")
                        + one.path("path").asString()));
        return found;
    }

    @Test
    void searchMatchesPartialFileNamesInAllDirectories() throws Exception {
        node.write(
                "team/a/handbook.md",
                "team/old handbook.md",
                "my-handbook.md",
                "handbooks/x.txt",
                "team/gone/handbook.txt",
                "Résumé [1].*",
                "twice.txt");
        node.delete("team/gone/handbook.txt", "team/gone", "twice.txt");
        node.write("twice.txt");

        assertThat(found("HANDBOOK"))
                .containsExactly(
                        "handbooks",
                        "team/a/handbook.md",
                        "deleted team/gone/handbook.txt",
                        "my-handbook.md",
                        "team/old handbook.md");
        assertThat(found("team/hand md")).containsExactly("team/a/handbook.md", "team/old handbook.md");
        assertThat(found("resume")).containsExactly("Résumé [1].*");
        assertThat(found("[1].*")).containsExactly("Résumé [1].*");
        assertThat(found(".*")).containsExactly("Résumé [1].*");
        assertThat(found("twice")).containsExactly("twice.txt");
        assertThat(found("gone")).containsExactly("deleted team/gone");
        assertThat(found("nothing")).isEmpty();
        assertThat(node.json("/v1/search?q=hand&limit=1").path("found")).hasSize(1);
        assertThat(node.ask("GET", "/v1/search", "").statusCode()).isEqualTo(400);
        assertThat(node.ask("GET", "/v1/search?q=a&limit=x", "").body()).contains("limit must be a number");
    }

    @Test
    void filesDeletedTogetherAreListedAsOneGroup() throws Exception {
        node.write("one.txt", "dir/a", "dir/sub/b", "dir/sub/c", "kept/x", "kept/y", "kept/z", "again");
        node.delete("again");
        node.delete("one.txt");
        node.delete("dir/a", "dir/sub/b", "dir/sub/c", "dir/sub", "dir");
        node.delete("kept/x", "kept/y");
        node.write("again");

        assertThat(deleted("")).containsExactly("2 kept/ [x, y]", "3 dir/ []", "1 one.txt []");
        assertThat(deleted("/kept")).containsExactly("2 kept/ [x, y]");
        assertThat(deleted("/dir/sub")).containsExactly("2 dir/sub/ []");
        assertThat(node.json("/v1/deleted?limit=1").path("deletions")).hasSize(1);
    }

    private List<String> deleted(String directory) throws IOException, InterruptedException {
        List<String> lines = new ArrayList<>();
        for (JsonNode one : node.json("/v1/deleted" + directory).path("deletions")) {
            assertThat(one.path("node").asString()).isEqualTo("node1");
            assertThat(one.path("time").asLong()).isPositive();
            List<String> names = new ArrayList<>();
            one.path("names").forEach(name -> names.add(name.asString()));
            lines.add(one.path("files").asLong() + " " + one.path("path").asString() + " " + names);
        }
        return lines;
    }
}
