package dev.lockstep.cluster.catalog.rocksdb;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;
import org.rocksdb.util.Environment;

/// RocksDB's native code. The build puts it beside the jar. RocksDB would unpack it from the jar at each start,
/// and a killed process would leave that copy behind.
final class NativeLibrary {
    private NativeLibrary() {}

    /// Loads the native code, once per process. Uses a temporary name below `directory`.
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
            String reason = String.valueOf(unloadable.getMessage());
            throw new IOException(
                    reason.contains("libstdc++")
                            ? "the C++ library of this system is missing or too old: install libstdc++ (libstdc++6 on Debian)"
                            : "cannot load the library of RocksDB: " + reason,
                    unloadable);
        }
        // Once the file is mapped, its name is not needed.
        try (var files = Files.newDirectoryStream(named)) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
        Files.delete(named);
    }

    /// Links the code under the file name that RocksDB expects.
    static void link(Path named, Path code) throws IOException {
        Path link = named.resolve(Environment.getJniLibraryFileName("rocksdbjni"));
        // A killed process may have left the link.
        Files.deleteIfExists(link);
        Files.createSymbolicLink(link, code);
    }

    /// The path of the jar, from the URL of a file in it. The code source of a class would be wrong: from an
    /// ahead-of-time cache, it names the path that the jar had when the cache was made.
    private static Path library() {
        String inside = String.valueOf(RocksDB.class.getResource("RocksDB.class"));
        return Path.of(URI.create(inside.substring("jar:".length(), inside.indexOf("!/"))));
    }
}
