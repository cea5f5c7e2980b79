package dev.lockstep.cluster.catalog.rocksdb;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.disk.state.RocksDatabase.DamagedStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// Manages the database directories `generation-1`, `generation-2` and so on. Each installed snapshot starts a
/// new generation. The file `current` names the valid directory, and is replaced atomically. A crash therefore
/// leaves either the old database or the new database. Only the thread that writes to the database may use this
/// class, except for [#removeOlderThan].
final class Generations {
    private static final String PREFIX = "generation-";
    private static final String CURRENT = "current";
    private static final String NEXT = "current.next";
    private static final DurableFiles FILES = new DurableFiles();

    private final Path directory;

    private Generations(Path directory) {
        this.directory = directory;
    }

    /// Creates the directory if it is missing.
    static Generations in(Path directory) throws IOException {
        Files.createDirectories(directory);
        return new Generations(directory);
    }

    /// Returns whether a first database has been created.
    ///
    /// @throws IOException if generation directories exist but the file `current` is missing. Creating a new
    ///     database in that case would make the catalog look like an empty tree
    boolean isFounded() throws IOException {
        boolean isFounded = Files.exists(directory.resolve(CURRENT));
        boolean isBeingFounded = Files.exists(directory.resolve(NEXT));
        if (!isFounded
                && !isBeingFounded
                && !DurableFiles.list(directory, PREFIX).isEmpty()) {
            throw new DamagedStore(
                    "the file that points to the catalog database is missing: " + directory.resolve(CURRENT), null);
        }
        return isFounded;
    }

    /// Removes the remains of an interrupted initialization, and returns an unused path for the first generation.
    Path prepareFirst() throws IOException {
        Path first = directory.resolve(PREFIX + 1);
        stage(first);
        removeAllBut(directory);
        return first;
    }

    Path current() throws IOException {
        String name = Files.readString(directory.resolve(CURRENT), StandardCharsets.US_ASCII);
        if (!name.matches(PREFIX + "[0-9]{1,9}")) {
            throw new DamagedStore(
                    "the file that points to the catalog database is damaged: " + directory.resolve(CURRENT), null);
        }
        return directory.resolve(name);
    }

    /// Removes all database directories except the current one, and returns an unused path for the next.
    Path prepareNext() throws IOException {
        Path current = current();
        removeAllBut(current);
        return directory.resolve(PREFIX + (number(current) + 1));
    }

    private static int number(Path generation) {
        return Integer.parseInt(generation.getFileName().toString().substring(PREFIX.length()));
    }

    /// Removes the database that a snapshot has replaced. [#prepareNext] has removed all earlier ones.
    synchronized void removeOlderThan(Path generation) throws IOException {
        DurableFiles.removeTree(directory.resolve(PREFIX + (number(generation) - 1)));
    }

    /// Switches to the database in the directory `generation`. The change is durable when this method returns.
    void makeCurrent(Path generation) throws IOException {
        stage(generation);
        FILES.place(directory.resolve(NEXT), directory.resolve(CURRENT));
    }

    /// Writes the name of a database directory to the file `current.next`. The existence of that file shows that
    /// an initialization is in progress. The file must therefore never disappear, and is overwritten in place.
    private void stage(Path generation) throws IOException {
        FILES.overwrite(
                directory.resolve(NEXT), Bytes.utf8(generation.getFileName().toString()));
        FILES.sync(directory);
    }

    /// Removes all database directories except `kept`. These directories were replaced, or left behind by a
    /// crash.
    synchronized void removeAllBut(Path kept) throws IOException {
        for (Path generation : DurableFiles.list(directory, PREFIX)) {
            if (!generation.equals(kept)) {
                DurableFiles.removeTree(generation);
            }
        }
    }
}
