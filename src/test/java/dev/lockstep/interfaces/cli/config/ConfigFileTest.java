package dev.lockstep.interfaces.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.model.SavedForm;
import dev.lockstep.disk.state.InvalidConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ConfigFileTest {
    @TempDir
    private Path directory;

    @Test
    void newConfigFileContainsTheGivenSettingsAndExplanatoryComments() throws IOException, InvalidConfiguration {
        Path path = directory.resolve("new/lockstep.toml");
        new ConfigFile(path, Map.of("id", "server1", "folder", "/srv/a \"b\" \\c")).write();

        assertThat(ConfigFile.read(path).values())
                .containsExactlyInAnyOrderEntriesOf(Map.of("id", "server1", "folder", "/srv/a \"b\" \\c"));
        assertThat(Files.readString(path)).contains("# Name of the node", "#history-age = ");
    }

    @Test
    void numberSignInsideAValueIsNotAComment() throws IOException, InvalidConfiguration {
        Path path = Files.writeString(
                directory.resolve("lockstep.toml"), "# it's \"mine\nid = \"a#b\" # c\nfolder = '''\n#d'''\n");

        assertThat(ConfigFile.read(path).values()).isEqualTo(Map.of("id", "a#b", "folder", "#d"));
    }

    @Test
    void errorNamesTheLineWithCommentsCounted() throws IOException {
        Path path = Files.writeString(directory.resolve("lockstep.toml"), "# one\r\n#two\nfolder = /srv/a#b\n");

        assertThatThrownBy(() -> ConfigFile.read(path)).hasMessageContainingAll("line 3", "folder = \"/srv/a#b\"");
    }

    @Test
    void savingASettingPreservesCommentsAndOtherSettings() throws IOException {
        Path path = directory.resolve("lockstep.toml");
        Files.writeString(path, "# mine\n#id = \"example\"\nid = \"old\"\nhistory-age = \"3d\"\n");
        new ConfigFile(path, Map.of("id", "new", "http", "127.0.0.1:9002")).write();

        assertThat(path)
                .hasContent(
                        "# mine\n#id = \"example\"\nid = \"new\"\nhistory-age = \"3d\"\nhttp = \"127.0.0.1:9002\"\n");
    }

    @Test
    void configFileIsUnchangedIfSavingFailsOnAFullDisk() throws Exception {
        assumeTrue(isDone("mount", "-t", "tmpfs", "-o", "size=4k", "tmpfs", directory), "mounting is not permitted");
        try {
            String fillsTheDisk = "id = \"old\"\n#" + "x".repeat(4083) + "\n";
            Path path = Files.writeString(directory.resolve("lockstep.toml"), fillsTheDisk);

            assertThatThrownBy(() -> new ConfigFile(path, Map.of("id", "longer")).write())
                    .hasMessageContaining("No space left on device");
            assertThat(Files.readString(path)).isEqualTo(fillsTheDisk);
            assertThat(directory.toFile().list()).containsExactly("lockstep.toml");
        } finally {
            boolean _ = isDone("umount", "-l", directory);
        }
    }

    @Test
    void savingThroughASymlinkPreservesOwnerAndPermissions() throws Exception {
        Path real = Files.writeString(directory.resolve("real"), "id = \"old\"\n");
        Files.setPosixFilePermissions(real, PosixFilePermissions.fromString("rw-r-----"));
        // Only root can change the owner. For other users, the test continues with the original owner.
        boolean _ = isDone("chown", "1234:5678", real);
        Map<String, Object> before = Files.readAttributes(real, "unix:uid,gid,mode");
        Path link = Files.createSymbolicLink(directory.resolve("lockstep.toml"), real.getFileName());
        new ConfigFile(link, Map.of("id", "new")).write();

        assertThat(link).isSymbolicLink();
        assertThat(real).hasContent("id = \"new\"");
        assertThat(Files.readAttributes(real, "unix:uid,gid,mode")).isEqualTo(before);
    }

    /// `docker run -v` can bind-mount a single file. A bind-mounted file cannot be replaced by a rename.
    @Test
    void bindMountedConfigFileIsOverwrittenInPlace() throws Exception {
        Path outside = Files.writeString(directory.resolve("outside"), "id = \"old\"\n");
        Path path = Files.createFile(directory.resolve("lockstep.toml"));
        assumeTrue(isDone("mount", "--bind", outside, path), "mounting is not permitted");
        try {
            new ConfigFile(path, Map.of("id", "new")).write();

            assertThat(outside).hasContent("id = \"new\"");
            assertThat(directory.toFile().list()).containsExactlyInAnyOrder("lockstep.toml", "outside");
        } finally {
            boolean _ = isDone("umount", "-l", path);
        }
    }

    private static boolean isDone(Object... command) throws IOException, InterruptedException {
        return new ProcessBuilder(Stream.of(command).map(String::valueOf).toList())
                        .start()
                        .waitFor()
                == 0;
    }

    @Test
    void unknownKeyIsRejectedWithASuggestion() throws IOException {
        Path path = directory.resolve("lockstep.toml");
        Files.writeString(path, "foldr = \"/srv/shared\"\n");

        assertThatThrownBy(() -> ConfigFile.read(path))
                .isInstanceOf(InvalidConfiguration.class)
                .hasMessageContaining("no such key: foldr; did you mean folder?");
    }

    @ParameterizedTest
    @EnumSource
    void parsedValuesDoNotDependOnEncodingOrLineEndings(SavedForm form) throws IOException, InvalidConfiguration {
        String text = "# It's mine\n\u00a0id\u00a0= \"web1\"\nfolder =\u202f'/srv/a\u00a0b'\n";
        Path path = Files.write(directory.resolve("lockstep.toml"), form.of(text));

        assertThat(ConfigFile.read(path).values()).isEqualTo(Map.of("id", "web1", "folder", "/srv/a\u00a0b"));
    }
}
