package dev.lockstep.interfaces.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class AlertRulesTest {
    private static final Path RULES = Path.of("monitoring/alerts.yaml");
    private static final Pattern METRIC = Pattern.compile("lockstep_[a-z_]+");
    private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");

    /// Each row of the table in docs/monitor.md lists metrics, their meaning, and their alert condition.
    @Test
    void everyDocumentedAlertConditionHasAPrometheusRule() throws IOException {
        String expressions = Files.readString(RULES)
                .lines()
                .filter(line -> line.contains("expr:"))
                .collect(Collectors.joining());
        List<String> worthy = Files.readString(Path.of("docs/monitor.md"))
                .lines()
                .filter(line -> line.startsWith("| `lockstep_") && !line.contains("for graphs"))
                .toList();

        assertThat(worthy)
                .hasSizeGreaterThan(8)
                .allSatisfy(row -> assertThat(found(METRIC, row))
                        .anyMatch(metric ->
                                found(METRIC, expressions).contains(metric.replaceFirst("_(folder_)?", "_folder_"))));
    }

    @Test
    void alertRulesCoverEveryFolderOfAServer() throws IOException {
        assertThat(Files.readString(RULES).lines().filter(line -> line.contains("expr:")))
                .allSatisfy(rule ->
                        assertThat(found(METRIC, rule)).allMatch(metric -> metric.startsWith("lockstep_folder_")));
    }

    @Test
    void everyAlertRuleHasAPromtoolTest() throws IOException {
        String tests = Files.readString(Path.of("monitoring/alerts-test.yaml"));
        assertThat(ALERT.matcher(Files.readString(RULES)).results().map(rule -> rule.group(1)))
                .isNotEmpty()
                .allMatch(rule -> tests.contains("\"" + rule + "\""));
    }

    /// This test needs `promtool`, which is in the Debian package prometheus.
    @Test
    void alertsAreRaisedForTheAffectedServers() throws Exception {
        assumeTrue(
                Stream.of(String.valueOf(System.getenv("PATH")).split(File.pathSeparator))
                        .anyMatch(directory -> Files.isExecutable(Path.of(directory, "promtool"))),
                "promtool is not installed");
        Process promtool = new ProcessBuilder("promtool", "test", "rules", "monitoring/alerts-test.yaml")
                .redirectErrorStream(true)
                .start();
        String said = new String(promtool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(promtool.waitFor()).as(said).isZero();
    }

    private static List<String> found(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(MatchResult::group).toList();
    }
}
