package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/// Uses `promtool` to evaluate each query of the Grafana dashboard against the metrics of a real node.
final class GrafanaIT {
    @TempDir
    private Path home;

    @Test
    void everyGrafanaPanelShowsDataForEachReplicatedFolder() throws Exception {
        assumeTrue(
                Stream.of(String.valueOf(System.getenv("PATH")).split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "promtool"))),
                "promtool is not installed");
        List<JsonNode> targets =
                JsonMapper.shared().readTree(Path.of("monitoring/grafana.json")).findParents("expr");
        List<Map<String, Object>> queries = targets.stream()
                .map(target -> Map.<String, Object>of(
                        "expr",
                        "count(count by (folder) (" + target.path("expr").asString() + "))",
                        "eval_time",
                        "1m",
                        "exp_samples",
                        List.of(Map.of("labels", "{}", "value", 2))))
                .toList();
        Path file = home.resolve("test.json");
        JsonMapper.shared()
                .writeValue(
                        file,
                        Map.of(
                                "tests",
                                List.of(Map.of(
                                        "interval", "15s", "input_series", series(), "promql_expr_test", queries))));

        Process promtool = new ProcessBuilder("promtool", "test", "rules", file.toString())
                .redirectErrorStream(true)
                .start();
        String said = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(promtool.waitFor()).as(said).isZero();
        assertThat(targets)
                .isNotEmpty()
                .allMatch(target -> target.path("legendFormat").asString().contains("{{folder}}"));
    }

    /// Returns the series of a server with two folders.
    private List<Map<String, String>> series() throws Exception {
        List<String> names = new ArrayList<>(List.of("up"));
        try (LoneNode node = new LoneNode(home)) {
            node.get("/metrics")
                    .body()
                    .lines()
                    .filter(line -> line.startsWith("# TYPE") && line.endsWith("gauge"))
                    .forEach(line -> names.add(line.split(" ", -1)[2]));
        }
        return names.stream()
                .flatMap(name -> (name.startsWith("lockstep_folder_")
                                ? Stream.of("instance='new',folder='/srv/a'", "instance='new',folder='/srv/b'")
                                : Stream.of("instance='new'"))
                        .map(labels -> Map.of("series", name + "{job='lockstep'," + labels + "}", "values", "1x4")))
                .toList();
    }
}
