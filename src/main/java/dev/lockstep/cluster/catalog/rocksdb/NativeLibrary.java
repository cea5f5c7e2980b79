package dev.lockstep.cluster.catalog.rocksdb;

import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/// Loads the native library of RocksDB, which the build puts next to the RocksDB jar. By default, RocksDB would
/// unpack the library from the jar at every start, and a killed process would leave that copy behind.
final class NativeLibrary {
    private NativeLibrary() {}

    /// Loads the native library, once per process. This uses a temporary subdirectory of `directory`.
    static synchronized void load(Path directory) throws IOException {
        Path named = Files.createDirectories(directory.resolve("native"));
        Path beside = library().resolveSibling(Environment.getJniLibraryFileName("rocksdb"));
        try {
            if (Files.isRegularFile(beside)) {
                link(named, beside);
                RocksDB.loadLibrary(List.of(named.toString()));
            } else {
                NativeLibraryLoader.getInstance().loadLibrary(named.toString());
                RocksDB.loadLibrary();
            }
        } catch (UnsatisfiedLinkError unloadable) {
            throw new IOException(
                    "cannot load the library of RocksDB (" + unloadable.getMessage()
                            + "); if the C++ library is missing or too old, install libstdc++ (libstdc++6 on Debian)",
                    unloadable);
        }
        // Once the library is mapped into memory, the temporary file or symlink can be deleted.
        DurableFiles.removeTree(named);
    }

    /// Creates a symlink to the library, with the file name that RocksDB expects.
    static void link(Path named, Path code) throws IOException {
        Path link = named.resolve(Environment.getJniLibraryFileName("rocksdbjni"));
        // A killed process may have left the symlink behind.
        Files.deleteIfExists(link);
        Files.createSymbolicLink(link, code);
    }

    /// Returns the path of the RocksDB jar, derived from the URL of a resource in the jar. `CodeSource` cannot be
    /// used for this: with an ahead-of-time cache, it reports where the jar was when the cache was created.
    private static Path library() {
        String inside = String.valueOf(RocksDB.class.getResource("RocksDB.class"));
        return Path.of(URI.create(inside.substring("jar:".length(), inside.indexOf("!/"))));
    }
}
