package dev.lockstep.build;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks that the sabotage patches still apply to the current sources. `scripts/tests/sabotage.sh` uses these
/// patches to inject bugs.
final class SabotageTest {
    private static final Path FAULTS = Path.of("src/test/sabotage");

    @Test
    void everyBugInjectionPatchAppliesToTheCurrentSourceCode() throws IOException {
        List<String> misfits = new ArrayList<>();
        List<Path> patches;
        try (Stream<Path> all = Files.list(FAULTS)) {
            patches = all.filter(one -> one.toString().endsWith(".patch")).toList();
        }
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
