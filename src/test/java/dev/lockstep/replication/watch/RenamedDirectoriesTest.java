package dev.lockstep.replication.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.RenameMode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Renames directories before the watcher has read the events about them. Afterwards, an edit in any directory
/// must be reported with its correct path.
class RenamedDirectoriesTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final int PERMITS = 1_000_000;

    @TempDir
    Path home;

    private final List<Hint> hints = new CopyOnWriteArrayList<>();
    private final Semaphore reading = new Semaphore(PERMITS);
    private Path folder;
    private NativeFolderRoot root;
    private NativeFolderRoot watched;
    private InotifyWatcher watcher;

    private interface Edits {
        void run() throws Exception;
    }

    @BeforeEach
    void open() throws Exception {
        folder = Files.createDirectories(home.resolve("folder"));
        root = NativeFolderRoot.open(home);
        watched = NativeFolderRoot.open(folder);
        watcher = new InotifyWatcher(
                watched,
                Files.createDirectories(home.resolve("barrier")),
                new Echo(home.resolve("staged"), _ -> false, _ -> false),
                this::take);
        watcher.start(_ -> false);
    }

    @AfterEach
    void close() {
        watcher.close();
        watched.close();
        root.close();
    }

    private void take(Hint hint) {
        reading.acquireUninterruptibly();
        hints.add(hint);
        reading.release();
    }

    private void drain() throws Exception {
        watcher.drain().get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    /// Makes the edits while the watcher is blocked, so that it reads their events only after the last edit.
    private void beforeTheWatcherReads(Edits edits) throws Exception {
        reading.acquire(PERMITS);
        Files.writeString(folder.resolve("first"), "the watcher waits to report this file");
        Awaitility.await().atMost(PATIENCE).until(reading::hasQueuedThreads);
        edits.run();
        reading.release(PERMITS);
    }

    private void make(String... directories) throws IOException {
        for (String directory : directories) {
            Files.createDirectories(home.resolve(directory));
        }
    }

    private void rename(String from, String to, RenameMode mode) throws IOException {
        root.rename(RelativePath.of(from), root, RelativePath.of(to), mode);
    }

    private List<Path> directories() throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            return all.filter(Files::isDirectory).toList();
        }
    }

    private void assertEveryDirectoryIsWatched() throws Exception {
        drain();
        List<Path> directories = directories();
        hints.clear();
        for (Path directory : directories) {
            Files.writeString(directory.resolve("late"), "x");
        }
        drain();
        assertThat(hints)
                .contains(directories.stream()
                        .map(directory -> folder.relativize(directory.resolve("late")))
                        .map(path -> new Hint.Dirty(RelativePath.of(path.toString()), Hint.Cause.CLOSED))
                        .toArray(Hint[]::new));
        Awaitility.await("no directory outside is watched")
                .pollInterval(Duration.ofMillis(2))
                .atMost(PATIENCE)
                .until(() -> watcher.state().equals(new WatchState(directories.size(), null)));
    }

    @Test
    void newDirectoryTreeIsWatchedEvenIfRenamedImmediately() throws Exception {
        beforeTheWatcherReads(() -> {
            for (int i = 0; i < 20; i++) {
                make("folder/tmp/deep/er");
                rename("folder/tmp", "folder/out" + i, RenameMode.NO_REPLACE);
            }
        });
        assertEveryDirectoryIsWatched();
    }

    @Test
    void newSubdirectoryIsWatchedEvenIfTheParentIsRenamedImmediately() throws Exception {
        make("folder/a");
        drain();
        beforeTheWatcherReads(() -> {
            make("folder/a/new/deep");
            rename("folder/a", "folder/b", RenameMode.NO_REPLACE);
            make("folder/a/new/deep");
        });
        assertEveryDirectoryIsWatched();
    }

    @Test
    void exchangedDirectoriesAreWatchedUnderTheirNewNames() throws Exception {
        make("folder/a/b/c", "folder/x/y/z", "folder/x/b");
        assertEveryDirectoryIsWatched();
        rename("folder/a", "folder/x", RenameMode.EXCHANGE);
        assertEveryDirectoryIsWatched();
        beforeTheWatcherReads(() -> rename("folder/a/y", "folder/x/b", RenameMode.EXCHANGE));
        assertEveryDirectoryIsWatched();
    }

    @Test
    void inotifyStillWatchesADirectoryAfterItSwapsNamesWithAFile() throws Exception {
        make("folder/a/b/c", "folder/d");
        Files.writeString(folder.resolve("d/file"), "x");
        rename("folder/a", "folder/d/file", RenameMode.EXCHANGE);
        assertEveryDirectoryIsWatched();
        rename("folder/a", "folder/d/file", RenameMode.EXCHANGE);
        assertEveryDirectoryIsWatched();
    }

    @Test
    void directoryIsStillWatchedAfterBeingRenamedOverAnEmptyDirectory() throws Exception {
        make("folder/a/b/c", "folder/empty");
        assertEveryDirectoryIsWatched();
        Files.delete(folder.resolve("empty/late"));
        rename("folder/a", "folder/empty", RenameMode.REPLACE);
        assertEveryDirectoryIsWatched();
    }

    @Test
    void inotifyWatchesADirectoryTreeThatReplacesAnotherByRename() throws Exception {
        make("folder/a/b/c", "outside/next/b/d");
        assertEveryDirectoryIsWatched();
        rename("folder/a", "outside/old", RenameMode.NO_REPLACE);
        rename("outside/next", "folder/a", RenameMode.NO_REPLACE);
        assertEveryDirectoryIsWatched();
        rename("outside/old", "folder/a", RenameMode.EXCHANGE);
        assertEveryDirectoryIsWatched();
        rename("folder/a", "outside/old", RenameMode.EXCHANGE);
        assertEveryDirectoryIsWatched();
    }

    @Test
    void allDirectoriesAreWatchedAfterRandomRenames() throws Exception {
        Random random = new Random(1);
        make("folder/0/0", "folder/1/0", "outside/0/1", "outside/1");
        for (int round = 0; round < 20; round++) {
            for (int i = 0; i < 20; i++) {
                renameAny(random);
            }
            assertEveryDirectoryIsWatched();
        }
    }

    private void renameAny(Random random) throws IOException {
        String from = any(random);
        String to = any(random);
        try {
            if (random.nextInt(3) == 0) {
                Files.createDirectories(home.resolve(from));
            }
            rename(from, to, random.nextBoolean() ? RenameMode.EXCHANGE : RenameMode.NO_REPLACE);
        } catch (IOException impossible) {
            // A random rename fails if a path is missing, the target exists, or one path is below the other.
        }
    }

    private static String any(Random random) {
        StringBuilder path = new StringBuilder(random.nextInt(4) == 0 ? "outside" : "folder");
        for (int depth = 1 + random.nextInt(3); depth > 0; depth--) {
            path.append('/').append(random.nextInt(3));
        }
        return path.toString();
    }
}
