package dev.lockstep.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.InputStream;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Tests typical file usage of applications: log files that grow, and packages that are installed with hard
/// links.
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class ProgramsIT {
    @RegisterExtension
    static final SharedCluster SHARED = SharedCluster.inThisJvm();

    private final LocalCluster cluster = SHARED.cluster();

    @ParameterizedTest
    @CsvSource({"0, 10", "20000, 10000", "900000, 100000", "2000000, 5000000"})
    void programTailingAReplicatedFileReadsEachByteOnce(int first, int more) throws Exception {
        Area area = SHARED.area();
        List<String> revisions = new ArrayList<>(List.of("0".repeat(first)));
        area.append(cluster.node(1), "app.log", revisions.getLast());
        area.awaitContent("app.log", revisions.getLast());

        try (InputStream follower = Files.newInputStream(area.on(2).resolve("app.log"))) {
            follower.skipNBytes(first);
            for (String digit : List.of("1", "2", "3")) {
                area.append(cluster.node(1), "app.log", digit.repeat(more));
                revisions.add(revisions.getLast() + digit.repeat(more));
                area.awaitContent("app.log", revisions.getLast());
                assertThat(follower.readAllBytes().length).isEqualTo(more);
            }
        }
        area.write(cluster.node(1), "app.log", "rotated");
        area.awaitContent("app.log", "rotated");

        assertThat(versions(area.name() + "/app.log").containsAll(revisions)).isTrue();
        area.assertPaths("app.log");
    }

    @Test
    void fileIsReplacedAtomicallyIfAnEditBothAppendsAndOverwrites() throws Exception {
        Area area = SHARED.area();
        String half = "0".repeat(1_000_000);
        area.write(cluster.node(1), "f", half + "a" + half);
        area.awaitContent("f", half + "a" + half);

        try (InputStream reader = Files.newInputStream(area.on(2).resolve("f"))) {
            area.write(cluster.node(1), "f", half + "b" + half + "more");
            area.awaitContent("f", half + "b" + half + "more");

            assertThat(reader.readAllBytes().length).isEqualTo(2 * half.length() + 1);
        }
    }

    @Test
    void replicatedAppendDoesNotModifyOtherHardLinks() throws Exception {
        Area area = SHARED.area();
        String text = "0".repeat(2_000_000);
        area.write(cluster.node(1), "f", text);
        area.awaitContent("f", text);
        Files.createLink(area.on(2).resolve("backup"), area.on(2).resolve("f"));
        area.awaitContent("backup", text);

        area.append(cluster.node(1), "f", "more");

        area.awaitContent("f", text + "more");
        assertThat(area.on(2).resolve("backup")).hasSize(text.length());
    }

    @Test
    void newHardLinkToAnEmptyFileIsReplicatedPromptly() throws Exception {
        Area area = SHARED.area();
        area.write(cluster.node(1), "cached", "");
        area.awaitContent("cached", "");

        Files.createLink(area.on(1).resolve("__init__.py"), area.on(1).resolve("cached"));

        // A node that wrongly waited for the new link to be closed would need at least 18 seconds, so the
        // timeout is 15 seconds.
        Await.until(
                "the hard link arrives",
                Duration.ofSeconds(15),
                () -> Files.exists(area.on(2).resolve("__init__.py")));
    }

    private List<String> versions(String path) throws Exception {
        HttpApiClient httpApi = cluster.node(3).httpApi();
        List<String> texts = new ArrayList<>();
        for (JsonNode line : JsonMapper.shared()
                .readTree(httpApi.get("/v1/history/" + path).body())
                .path("revisions")) {
            texts.add(httpApi.get("/v1/files/" + path + "?revision="
                            + line.path("revision").asString())
                    .body());
        }
        return texts;
    }
}
