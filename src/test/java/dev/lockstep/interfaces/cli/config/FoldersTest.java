package dev.lockstep.interfaces.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.cluster.members.OwnAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FoldersTest {
    @TempDir
    Path home;

    private Path setUp(String folder) throws IOException {
        Path first = home.resolve("lockstep.toml");
        Path file = Folders.fileFor(home.resolve(folder), first);
        Address listen = Folders.free(OwnAddress.EXAMPLE, SettingsTable.LISTEN, file, first);
        new ConfigFile(
                        file,
                        Map.of(
                                SettingsTable.FOLDER.key(),
                                home.resolve(folder).toString(),
                                SettingsTable.LISTEN.key(),
                                listen.toString()))
                .write();
        return file;
    }

    @Test
    void eachFolderGetsASeparateConfigurationFileAndPort() throws IOException {
        List<Path> files = List.of(setUp("shared"), setUp("photos"), setUp("old/photos"), setUp("photos"));

        assertThat(files.stream().map(file -> home.relativize(file).toString()))
                .containsExactly(
                        "lockstep.toml",
                        "lockstep.d/photos.toml",
                        "lockstep.d/photos-2.toml",
                        "lockstep.d/photos.toml");
        assertThat(Folders.all(files.getFirst()).stream().map(file -> file.get(SettingsTable.LISTEN)))
                .containsExactlyInAnyOrder("10.0.0.1:8001", "10.0.0.1:8002", "10.0.0.1:8003");
    }

    @Test
    void enclosingFolderIsFoundEvenThroughASymlink() throws IOException {
        Path first = setUp("shared");
        Path photos = setUp("photos");
        Path link = Files.createSymbolicLink(home.resolve("link"), Files.createDirectory(home.resolve("photos")));

        assertThat(Folders.containing(link.resolve("deleted/long ago"), first)).contains(photos);
        assertThat(Folders.containing(home.resolve("shared"), first)).contains(first);
        assertThat(Folders.containing(home.resolve("photos2"), first)).isEmpty();
    }
}
