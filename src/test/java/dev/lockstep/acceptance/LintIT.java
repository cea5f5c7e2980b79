package dev.lockstep.acceptance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.it.Shell;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests that the linters find a fault in a new file, and leave older files and tests alone.
final class LintIT {
    private static final Path LINT = Scripts.ROOT.resolve("scripts/lint");

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "javascript|src/main/resources/dashboard/new.js|missing();|no-undef",
                "javascript|src/main/resources/dashboard/new.js|document.title = 1;|",
                "javascript|src/main/resources/dashboard/app.js|missing();|",
                "python|scripts/build/new.py|def untyped(): pass|no-untyped-def",
                "python|scripts/build/new.py|def typed() -> None: pass|",
                "python|scripts/tests/new.py|def untyped(): pass|"
            })
    void onlyFaultsInNewFilesAreReported(
            String check, String path, String text, @Nullable String fault, @TempDir Path home) throws Exception {
        Scripts.assumeInstalled("mypy", "pyflakes3", "node");
        assumeTrue(Files.isDirectory(LINT.resolve("node_modules")), ".ci/install installs ESLint");
        Shell.in(home, """
                mkdir -p scripts/lint
                find '%1$s' -maxdepth 1 -type f -exec cp -t scripts/lint {} +
                ln -s '%1$s/node_modules' scripts/lint
                """.formatted(LINT));
        Files.createDirectories(home.resolve(path).getParent());
        Files.writeString(home.resolve(path), text + "\n");

        Shell.Ended ended = Shell.run(home, List.of(home + "/scripts/lint/lint.sh", check), Duration.ofMinutes(5));

        assertThat(ended.code()).as(ended.output()).isEqualTo(fault == null ? 0 : 1);
        assertThat(ended.output()).contains(Objects.requireNonNullElse(fault, ""));
    }
}
