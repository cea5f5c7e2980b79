package dev.lockstep.cluster.catalog.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NativeLibraryTest {
    /// If a node is killed while loading the library, the symlink to the library remains. The node must still be
    /// able to start again.
    @Test
    void staleLibrarySymlinkIsReplaced(@TempDir Path directory) throws IOException {
        NativeLibrary.link(directory, Path.of("old"));
        NativeLibrary.link(directory, Path.of("new"));
        try (var links = Files.list(directory)) {
            assertThat(Files.readSymbolicLink(links.findFirst().orElseThrow())).isEqualTo(Path.of("new"));
        }
    }
}
