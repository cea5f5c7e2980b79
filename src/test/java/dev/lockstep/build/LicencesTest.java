package dev.lockstep.build;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.it.Shell;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that the package build rejects libraries without licence information. The tests use dummy libraries, and
/// `package.sh` checks the real libraries.
final class LicencesTest {
    private static final Path PROGRAM =
            Path.of("src/dist/java/dev/lockstep/dist/Licences.java").toAbsolutePath();

    @TempDir
    private Path home;

    private void write(String path, String text) throws IOException {
        Files.createDirectories(home.resolve(path).getParent());
        Files.writeString(home.resolve(path), text);
    }

    /// Creates a jar with one file, and returns the line for this jar in Maven's dependency list.
    private String library(String name, String file, String text) throws IOException {
        Path jar = Files.createDirectories(home.resolve("target/lib")).resolve(name + "-1.jar");
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
            zip.putNextEntry(new ZipEntry(file));
            zip.write(text.getBytes(StandardCharsets.UTF_8));
        }
        return "   example:%s:jar:1:compile:%s -- module %s\n".formatted(name, jar, name);
    }

    @Test
    void unknownLicencesAndMissingNoticesAreReported() throws Exception {
        write("src/dist/licences/libraries.txt", """
                example:good:*  | MIT
                example:bare:*  | MIT
                example:host:*  | Apache-2.0
                """);
        write(
                "target/dependencies.txt",
                "   example:unpacked:jar:3:provided:/unpacked-3.jar\n   example:fixture:jar:4:test:/fixture-4.jar\n"
                        + library("good", "META-INF/LICENSE", "Copyright")
                        + library("bare", "Bare.class", "")
                        + library("unknown", "META-INF/LICENSE", "Copyright")
                        + library("host", "META-INF/maven/pom.properties", "groupId=a\nartifactId=shaded\nversion=2"));
        library("stale", "Stale.class", "");

        String java = System.getProperty("java.home") + "/bin/java";
        Shell.Ended ended = Shell.run(
                home, List.of(java, "-XX:TieredStopAtLevel=1", PROGRAM.toString(), ".", "out"), Duration.ofMinutes(2));

        assertThat(ended.output().lines().map(line -> line.substring(0, line.lastIndexOf(':'))))
                .containsExactly(
                        "a:shaded:2 has no known licence",
                        "example:bare needs the notice of MIT",
                        "example:unknown:1 has no known licence",
                        "example:unpacked:3 has no known licence",
                        "target/lib/stale-1.jar is not a dependency");
        assertThat(ended.code()).isEqualTo(1);
        assertThat(home.resolve("out")).doesNotExist();
    }
}
