package dev.lockstep.interfaces.cli.demo;

import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// A temporary directory that is deleted, with everything in it, on close.
final class TemporaryHome implements AutoCloseable {
    private final Path path;

    private TemporaryHome(Path path) {
        this.path = path;
    }

    Path path() {
        return path;
    }

    /// @param parent the directory in which to create the temporary directory. This also determines which disk is
    ///     used.
    static TemporaryHome in(Path parent, String prefix) throws IOException {
        return new TemporaryHome(Files.createTempDirectory(parent, prefix));
    }

    @Override
    public void close() throws IOException {
        DurableFiles.removeTree(path);
    }
}
