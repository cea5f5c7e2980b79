package dev.lockstep.build;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.it.Shell;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests the version, the commit and the package version that `identify.sh` assigns to a build.
final class IdentityOfBuildsTest {
    private static final Path SCRIPT = Path.of("scripts/build/identify.sh").toAbsolutePath();

    @TempDir
    private Path home;

    private Properties identify(String version) throws IOException, InterruptedException {
        Shell.in(home, "'%s' %s out/build.properties".formatted(SCRIPT, version));
        Properties written = new Properties();
        try (Reader file = Files.newBufferedReader(home.resolve("out/build.properties"))) {
            written.load(file);
        }
        return written;
    }

    /// Creates a commit, and returns its short hash. All commits get the same timestamp.
    private String commit(String text) throws IOException, InterruptedException {
        return Shell.in(home, """
                git init --quiet && echo %s > source && git add source
                GIT_COMMITTER_DATE='2020-01-01 12:00:00 +0000' git -c user.name=test -c user.email=test@example.invalid \
                  -c commit.gpgSign=false commit --quiet --message test
                git rev-parse HEAD | cut -c 1-8
                """.formatted(text)).strip();
    }

    @Test
    void buildIsLabelledWithTheGitCommitAndADirtyFlag() throws Exception {
        assertThat(identify("1.0")).containsEntry("version", "1.0").containsEntry("commit", "");
        String commit = commit("one");
        assertThat(identify("1.0")).containsEntry("commit", commit);
        Files.writeString(home.resolve("source"), "two");
        assertThat(identify("1.0")).containsEntry("commit", commit + "-dirty");
    }

    @Test
    void helmChartAndKubernetesManifestMatchThePomVersion() throws Exception {
        String files = "pom.xml deploy/helm/lockstep/Chart.yaml deploy/kubernetes.yaml";
        Path root = Path.of("").toAbsolutePath();
        Shell.in(root, "cp --parents scripts/build/version.sh %s '%s'".formatted(files, home));
        String version = Shell.in(home, "scripts/build/version.sh").strip();

        String changed = Shell.in(home, "scripts/build/version.sh 77.8.9 && grep -cF 77.8.9 " + files);
        assertThat(changed.lines().map(line -> line.split(":")[1])).containsExactly("1", "2", "4");

        Shell.in(home, "scripts/build/version.sh " + version);
        for (String file : files.split(" ")) {
            assertThat(root.resolve(file))
                    .as("run: scripts/build/version.sh %s", version)
                    .hasSameTextualContentAs(home.resolve(file));
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            quoteCharacter = '|',
            value = {
                "dpkg; dpkg --compare-versions %s lt %s",
                "rpm; test $(rpm --eval '%%{lua: print(rpm.vercmp(\"%s\", \"%s\"))}') = -1"
            })
    void eachBuildHasAHigherPackageVersionThanThePreviousBuild(String program, String isOlder) throws Exception {
        assumeTrue(succeeds("command -v " + program), program + " is not installed");
        // Start with the package version that the first releases had.
        List<String> versions = new ArrayList<>(List.of("0.1.0~SNAPSHOT"));
        for (int number = 0; number < 11; number++) {
            commit("text" + number);
            versions.add(identify("0.1.0-SNAPSHOT").getProperty("package"));
        }
        for (String version : List.of("0.1.0", "0.1.1-SNAPSHOT", "1.0.0")) {
            versions.add(identify(version).getProperty("package"));
        }
        commit("after the release");
        versions.add(identify("1.0.0").getProperty("package"));
        versions.add(identify("1.1.0-SNAPSHOT").getProperty("package"));
        for (int next = 1; next < versions.size(); next++) {
            String question = isOlder.formatted(versions.get(next - 1), versions.get(next));
            assertThat(succeeds(question)).as(question).isTrue();
        }
    }

    private boolean succeeds(String script) throws IOException, InterruptedException {
        return Shell.run(home, List.of("sh", "-c", script), Duration.ofMinutes(1))
                        .code()
                == 0;
    }

    /// A newer file would make Maven rebuild the jar, which invalidates the ahead-of-time caches.
    @Test
    void repeatedBuildLeavesTheFileUntouched() throws Exception {
        commit("first");
        identify("1.0.0");
        Path file = Files.setLastModifiedTime(home.resolve("out/build.properties"), FileTime.fromMillis(0));

        identify("1.0.0");

        assertThat(Files.getLastModifiedTime(file).toMillis()).isZero();
    }
}
