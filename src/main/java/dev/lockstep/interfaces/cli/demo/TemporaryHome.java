package dev.lockstep.interfaces.cli.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/// A temporary directory that is deleted, with everything in it, on close.
record TemporaryHome(Path path) implements AutoCloseable {
    /// @param parent the directory in which to create the temporary directory. This also determines which disk is
    ///     used.
    static TemporaryHome in(Path parent, String prefix) throws IOException {
        return new TemporaryHome(Files.createTempDirectory(parent, prefix));
    }

    @Override
    public void close() throws IOException {
        deleteTree(path);
    }

    static void deleteTree(Path top) throws IOException {
        try (Stream<Path> all = Files.walk(top)) {
            for (Path one : all.sorted(Comparator.reverseOrder()).toList()) {
                Files.deleteIfExists(one);
            }
        }
    }
}
