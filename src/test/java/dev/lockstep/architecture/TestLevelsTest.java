package dev.lockstep.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks the conventions for test classes. These conventions ensure that CI runs every test, and that `./test`
/// without options is deterministic.
final class TestLevelsTest {
    private static List<String> filesWith(String ending, String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(Path.of("src/test/java"))) {
            for (Path file :
                    files.filter(one -> one.toString().endsWith(ending)).toList()) {
                if (!file.endsWith("TestLevelsTest.java")
                        && pattern.matcher(Files.readString(file)).find()) {
                    found.add(file.getFileName().toString());
                }
            }
        }
        return found;
    }

    @Test
    void realNodesRunOnlyInIntegrationTests() throws IOException {
        String real = "Node\\.start\\(|LoneNode|new RatisCluster|new PeerPort|LocalCluster";
        assertThat(filesWith("IT.java", real)).isNotEmpty();
        assertThat(filesWith("Test.java", real)).isEmpty();
    }

    @Test
    void noTestIsTaggedOrDisabled() throws IOException {
        assertThat(filesWith(".java", "@(Tag|Disabled\\w*|EnabledIfSystemProperty)\\b"))
                .isEmpty();
    }

    @Test
    void noTestIsRetried() {
        for (String file : List.of("test", "pom.xml", ".ci/run")) {
            assertThat(Path.of(file)).content().doesNotContain("rerunFailingTestsCount");
        }
    }

    @Test
    void benchmarkRunsEveryClassThatReportsAFigure() throws IOException {
        List<String> reporting = filesWith(".java", "Goals\\.report\\(").stream()
                .map(file -> file.replace(".java", ""))
                .toList();
        assertThat(reporting).isNotEmpty();
        assertThat(Path.of("test")).content().contains(reporting);
    }

    @Test
    void noTestUsesAnUnseededRandomOrTheCurrentDate() throws IOException {
        assertThat(filesWith(".java", "new \\w*Random\\(\\)|LocalDate\\.now|Math\\.random|ThreadLocalRandom"))
                .containsExactly("FreshSeeds.java");
    }
}
