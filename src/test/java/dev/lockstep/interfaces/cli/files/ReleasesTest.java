package dev.lockstep.interfaces.cli.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReleasesTest {
    @TempDir
    private Path home;

    private Path build;
    private Path site;
    private Releases releases;

    @BeforeEach
    void make() throws IOException {
        build = home.resolve("build");
        Files.createDirectories(build.resolve("css"));
        site = Files.createDirectory(home.resolve("folder")).resolve("site");
        releases = new Releases(site);
    }

    private void publish(String text) throws Exception {
        Files.writeString(build.resolve("css/a.css"), text);
        releases.publish(releases.copy(build).release());
    }

    @Test
    void rollbackPointsTheSymlinkToThePreviousRelease() throws Exception {
        publish("one");
        publish("two");
        publish("three");
        assertThat(site.resolve("css/a.css")).hasContent("three");
        releases.publish(releases.before());
        assertThat(site.resolve("css/a.css")).hasContent("two");
        releases.publish(releases.before());
        assertThat(site.resolve("css/a.css")).hasContent("one");
        assertThatThrownBy(releases::before).hasMessageContaining("no release before");
        assertThat(Files.readSymbolicLink(site)).isRelative();
    }

    @Test
    void newReleaseSortsLastEvenIfTheClockIsBehind() throws Exception {
        publish("one");
        releases = new Releases(site, () -> Instant.now().minus(Duration.ofDays(3)));
        publish("two");
        publish("three");
        releases.publish(releases.before());
        assertThat(site.resolve("css/a.css")).hasContent("two");
        releases.publish(releases.before());
        assertThat(site.resolve("css/a.css")).hasContent("one");
        publish("four");
        releases.keep(2);
        assertThat(names()).hasSize(2);
        releases.publish(releases.before());
        assertThat(site.resolve("css/a.css")).hasContent("three");
    }

    @Test
    void publishingOverADirectoryKeepsItsFilesForRollback() throws Exception {
        Files.writeString(Files.createDirectory(site).resolve("old"), "old");
        publish("new");
        assertThat(site.resolve("css/a.css")).hasContent("new");
        releases.publish(releases.before());
        assertThat(site.resolve("old")).hasContent("old");
    }

    @Test
    void pruningRemovesOldReleasesButKeepsTheCurrentRelease() throws Exception {
        for (int i = 0; i < 5; i++) {
            publish("release " + i);
        }
        releases.publish(releases.before());
        releases.keep(2);
        assertThat(site.resolve("css/a.css")).hasContent("release 3");
        assertThat(names()).hasSize(2);
    }

    @Test
    void pruningLeavesADirectoryThatIsNotARelease() throws Exception {
        Path uploads = Files.createDirectories(site.resolveSibling("site.releases/uploads"));
        publish("one");

        assertThat(releases.keep(1)).isEmpty();
        assertThat(uploads).isDirectory();
    }

    @Test
    void sourceMayBeASymlinkToADirectory() throws Exception {
        Files.writeString(Files.createDirectory(home.resolve("out")).resolve("page"), "built");

        releases.publish(releases.copy(Files.createSymbolicLink(home.resolve("latest"), Path.of("out")))
                .release());

        assertThat(site.resolve("page")).hasContent("built");
    }

    @Test
    void publishingAReleaseFailsIfTheSourceOrTargetPathIsInvalid() throws Exception {
        publish("one");
        List<String> before = names();
        assertThatThrownBy(() -> releases.copy(home.resolve("nowhere"))).hasMessageContaining("is not a directory");
        assertThatThrownBy(() -> releases.copy(home)).hasMessageContaining("cannot contain itself");
        assertThat(names()).isEqualTo(before);
        Files.delete(site);
        Files.writeString(site, "a file");
        assertThatThrownBy(() -> releases.copy(build)).hasMessageContaining("is a regular file");
        assertThat(site).hasContent("a file");
    }

    private List<String> names() throws IOException {
        try (Stream<Path> all = Files.list(site.resolveSibling("site.releases"))) {
            return all.map(one -> one.getFileName().toString()).sorted().toList();
        }
    }
}
