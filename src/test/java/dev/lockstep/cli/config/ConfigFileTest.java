package dev.lockstep.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.lockstep.state.InvalidConfiguration;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigFileTest {
    @TempDir
    private Path directory;

    @Test
    void newFileExplainsEveryKeyAndHasTheValues() throws IOException, InvalidConfiguration {
        Path path = directory.resolve("new/lockstep.toml");
        new ConfigFile(path, Map.of("id", "server1", "folder", "/srv/a \"b\" \\c")).write();

        assertThat(ConfigFile.read(path).values())
                .containsExactlyInAnyOrderEntriesOf(Map.of("id", "server1", "folder", "/srv/a \"b\" \\c"));
        assertThat(Files.readString(path)).contains("# Name of the node", "#history-age = ");
    }

    @Test
    void whatElseIsInTheFileStays() throws IOException {
        Path path = directory.resolve("lockstep.toml");
        Files.writeString(path, "# mine\n#id = \"example\"\nid = \"old\"\nhistory-age = \"3d\"\n");
        new ConfigFile(path, Map.of("id", "new", "http", "127.0.0.1:9002")).write();

        assertThat(path)
                .hasContent(
                        "# mine\n#id = \"example\"\nid = \"new\"\nhistory-age = \"3d\"\nhttp = \"127.0.0.1:9002\"\n");
    }

    @Test
    void unknownKeyIsRefusedWithTheKnownOnes() throws IOException {
        Path path = directory.resolve("lockstep.toml");
        Files.writeString(path, "foldr = \"/srv/shared\"\n");

        assertThatThrownBy(() -> ConfigFile.read(path))
                .isInstanceOf(InvalidConfiguration.class)
                .hasMessageContaining("no such key: foldr; did you mean folder?");
    }
}
