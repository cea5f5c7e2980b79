package dev.lockstep.cluster.catalog.rocksdb;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.state.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The directories of a store's successive states, `generation-1` and up. The file `current` names the valid one.
/// It is replaced atomically, so that a crash leaves either the old state or the new one. Only for the store's
/// writing thread.
record Generations(Path directory) {
    private static final String PREFIX = "generation-";
    private static final String CURRENT = "current";
    private static final String NEXT = "current.next";
    private static final DurableFiles FILES = new DurableFiles();

    /// Creates the directory if it is missing.
    static Generations in(Path directory) throws IOException {
        Files.createDirectories(directory);
        return new Generations(directory);
    }

    /// Whether the store has a first state.
    ///
    /// @throws IOException if there are states but no file names the valid one: a new start would look like an
    ///     empty tree
    boolean isFounded() throws IOException {
        boolean isFounded = Files.exists(directory.resolve(CURRENT));
        boolean isBeingFounded = Files.exists(directory.resolve(NEXT));
        if (!isFounded && !isBeingFounded && !generations().isEmpty()) {
            throw new DamagedCatalog(
                    "the file that names the catalog's state is missing: " + directory.resolve(CURRENT), null);
        }
        return isFounded;
    }

    /// A free directory for the first state. Removes the remains of an interrupted attempt.
    Path prepareFirst() throws IOException {
        Path first = directory.resolve(PREFIX + 1);
        stage(first);
        removeAllBut(directory);
        return first;
    }

    Path current() throws IOException {
        String name = Files.readString(directory.resolve(CURRENT), StandardCharsets.US_ASCII);
        if (!name.matches(PREFIX + "[0-9]{1,9}")) {
            throw new DamagedCatalog("damaged: " + directory.resolve(CURRENT), null);
        }
        return directory.resolve(name);
    }

    /// A free directory for the next state. Removes all others except the current one.
    Path prepareNext() throws IOException {
        Path current = current();
        removeAllBut(current);
        int number = Integer.parseInt(current.getFileName().toString().substring(PREFIX.length()));
        return directory.resolve(PREFIX + (number + 1));
    }

    /// Durable on return.
    void makeCurrent(Path generation) throws IOException {
        stage(generation);
        FILES.place(directory.resolve(NEXT), directory.resolve(CURRENT));
    }

    /// In place: while the store is being founded, the file must not be missing for a moment.
    private void stage(Path generation) throws IOException {
        FILES.overwrite(
                directory.resolve(NEXT), Bytes.utf8(generation.getFileName().toString()));
        FILES.sync(directory);
    }

    /// Removes replaced states, and those that a crash left behind.
    void removeAllBut(Path kept) throws IOException {
        for (Path generation : generations()) {
            if (!generation.equals(kept)) {
                removeTree(generation);
            }
        }
    }

    private List<Path> generations() throws IOException {
        try (Stream<Path> all = Files.list(directory)) {
            return all.filter(path -> path.getFileName().toString().startsWith(PREFIX))
                    .toList();
        }
    }

    private static void removeTree(Path root) throws IOException {
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.delete(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path left, @Nullable IOException failed) throws IOException {
                if (failed != null) {
                    throw failed;
                }
                Files.delete(left);
                return FileVisitResult.CONTINUE;
            }
        });
    }
}
