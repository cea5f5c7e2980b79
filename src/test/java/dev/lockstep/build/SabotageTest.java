package dev.lockstep.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks that the sabotage patches still apply to the current sources. `scripts/tests/sabotage.sh` uses these
/// patches to inject bugs.
final class SabotageTest {
    private static final Path FAULTS = Path.of("src/test/sabotage");
    private static final Pattern TESTS = Pattern.compile("(?m)^(?:Test|IT): (.+)");

    @Test
    void everyBugInjectionPatchAppliesToTheCurrentSourceCode() throws IOException {
        List<String> misfits = new ArrayList<>();
        List<Path> patches = patches();
        for (Path patch : patches) {
            for (String part : Files.readString(patch).split("(?m)^(?=--- a/)")) {
                if (part.startsWith("--- a/") && !fits(part)) {
                    misfits.add(patch.getFileName() + ": "
                            + part.lines().findFirst().orElseThrow());
                }
            }
        }
        assertThat(patches).isNotEmpty();
        assertThat(misfits).isEmpty();
    }

    @Test
    void everyPatchNamesTestsThatExist() throws IOException {
        Map<String, Path> sources;
        try (Stream<Path> all = Files.walk(Path.of("src/test/java"))) {
            sources = all.filter(Files::isRegularFile)
                    .collect(
                            Collectors.toMap(file -> file.getFileName().toString(), file -> file, (first, _) -> first));
        }
        for (Path patch : patches()) {
            Matcher header = TESTS.matcher(Files.readString(patch));
            assertThat(header.find()).as("%s names its tests", patch).isTrue();
            for (String test : header.group(1).split(",")) {
                String[] names = (test + "#*").split("#");
                assertThat(sources.get(names[0] + ".java"))
                        .as("%s in %s", test, patch)
                        .content()
                        .containsPattern("void " + names[1].replace("*", "\\w*") + "\\(");
            }
        }
    }

    private static List<Path> patches() throws IOException {
        try (Stream<Path> all = Files.list(FAULTS)) {
            return all.filter(one -> one.toString().endsWith(".patch")).toList();
        }
    }

    private static boolean fits(String part) throws IOException {
        String source =
                Files.readString(Path.of(part.lines().findFirst().orElseThrow().substring("--- a/".length())));
        return Stream.of(part.split("(?m)^@@.*\n"))
                .skip(1)
                .map(SabotageTest::before)
                .allMatch(source::contains);
    }

    /// Returns the lines that a hunk expects in the source file: its context lines and the lines that it removes.
    private static String before(String hunk) {
        StringBuilder before = new StringBuilder();
        hunk.lines()
                .filter(line -> !line.startsWith("+"))
                .forEach(line -> before.append(line.substring(Math.min(1, line.length())))
                        .append('\n'));
        return before.toString();
    }
}
