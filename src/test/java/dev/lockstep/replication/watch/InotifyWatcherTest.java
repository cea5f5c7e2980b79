package dev.lockstep.replication.watch;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.NativeFolderRoot;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests how real inotify events are converted into hints.
class InotifyWatcherTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Path DESCRIPTORS = Path.of("/proc/self/fd");

    @TempDir
    Path home;

    private final List<Hint> hints = new CopyOnWriteArrayList<>();
    private Path folder;
    private NativeFolderRoot root;
    private InotifyWatcher watcher;
    private Set<Integer> instances;

    @BeforeEach
    void open() throws Exception {
        folder = Files.createDirectories(home.resolve("folder"));
        Files.createDirectories(folder.resolve("d/e"));
        Files.createDirectory(home.resolve("staged"));
        root = NativeFolderRoot.open(folder);
        Set<Integer> before = instances();
        Path barrier = Files.createDirectories(home.resolve("barrier"));
        watcher = new InotifyWatcher(root, barrier, echo(), hints::add);
        instances = instances();
        instances.removeAll(before);
        watcher.start(_ -> false);
    }

    private Echo echo() {
        return new Echo(home.resolve("staged"), Name.of("new")::equals, Name.of("gone")::equals);
    }

    @AfterEach
    void close() throws Exception {
        watcher.close();
        root.close();
    }

    /// Returns the file descriptors of this process that are inotify instances.
    private static Set<Integer> instances() throws IOException {
        Set<Integer> found = new HashSet<>();
        try (Stream<Path> descriptors = Files.list(DESCRIPTORS)) {
            for (Path descriptor : descriptors.toList()) {
                if (Files.exists(descriptor, java.nio.file.LinkOption.NOFOLLOW_LINKS)
                        && Files.readSymbolicLink(descriptor).toString().contains("inotify")) {
                    found.add(Integer.valueOf(descriptor.getFileName().toString()));
                }
            }
        }
        return found;
    }

    private void drain() throws Exception {
        watcher.drain().get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Test
    void drainingInotifyEventsRemovesALeftoverTemporaryFile() throws Exception {
        Path left = Files.createFile(home.resolve("barrier/drain-1"));
        // `drain()` creates and deletes its temporary file only if events are pending, so repeat until that has
        // happened.
        for (int i = 0; i < 10_000 && Files.exists(left); i++) {
            Files.writeString(folder.resolve("f"), "x");
            drain();
        }
        assertThat(left).doesNotExist();
    }

    private static RelativePath at(String path) {
        return RelativePath.of(path);
    }

    @Test
    void drainingTheWatcherDeliversAllQueuedInotifyEvents() throws Exception {
        Files.writeString(folder.resolve("d/e/f"), "x");
        Files.writeString(folder.resolve(".lockstep"), "the marker is not reported");
        Files.move(folder.resolve("d/e"), folder.resolve("moved"));
        Files.writeString(folder.resolve("moved/g"), "x");
        drain();
        assertThat(hints)
                .contains(
                        new Hint.Dirty(at("d/e/f"), Hint.Cause.CLOSED),
                        new Hint.Moved(at("d/e"), at("moved")),
                        new Hint.Dirty(at("moved/g"), Hint.Cause.CLOSED))
                .noneMatch(hint -> hint.toString().contains(".lockstep"));
        assertThat(watcher.state().degraded()).isNull();
    }

    @Test
    void settingTheMtimeIsNotReportedAsAWrite() throws Exception {
        Files.writeString(folder.resolve("f"), "x");
        drain();
        hints.clear();

        root.setMtime(at("f"), 1_000_000_000L);
        drain();

        assertThat(hints).containsExactly(new Hint.Dirty(at("f"), Hint.Cause.ATTRIBUTES));
    }

    @Test
    void watcherIgnoresWritesMadeByLockstep() throws Exception {
        for (String name : List.of("new", "other")) {
            try (OutputStream _ = Files.newOutputStream(home.resolve("staged").resolve(name))) {
                Files.move(home.resolve("staged").resolve(name), folder.resolve(name));
            }
        }
        drain();
        assertThat(hints).containsOnly(new Hint.Dirty(at("other"), Hint.Cause.MOVED_IN));

        Files.writeString(folder.resolve("new"), "an edit");
        drain();
        assertThat(hints).contains(new Hint.Dirty(at("new"), Hint.Cause.CLOSED));
    }

    @Test
    void watcherReportsAFileThatReappearsAfterLockstepRemovedIt() throws Exception {
        for (String name : List.of("gone", "other")) {
            Files.createFile(folder.resolve(name));
            drain();
            hints.clear();
            Files.move(folder.resolve(name), home.resolve("staged").resolve(name));
            drain();
            assertThat(hints).hasSize(name.equals("gone") ? 0 : 1);
        }
        Files.move(home.resolve("staged/gone"), folder.resolve("gone"));
        drain();
        assertThat(hints).contains(new Hint.Dirty(at("gone"), Hint.Cause.MOVED_IN));
    }

    @Test
    void watcherReportsWhetherANewlyWatchedDirectoryIsEmpty() throws Exception {
        Files.createDirectory(folder.resolve("made"));
        assertThat(watcher.watchEmpty(at("made"))).isTrue();
        Files.writeString(folder.resolve("made/f"), "x");
        drain();

        assertThat(hints).contains(new Hint.Dirty(at("made/f"), Hint.Cause.CLOSED));
        assertThat(watcher.watchEmpty(at("made"))).isFalse();
    }

    /// `tar -x` sets the mtime of a directory but not the atime. The kernel reports such a change as a write.
    @Test
    void newMtimeOfADirectoryIsReportedAsAnAttributeChange() throws Exception {
        new ProcessBuilder(
                        "touch", "-m", "-d", "2020-01-01", folder.resolve("d/e").toString())
                .start()
                .waitFor();
        drain();
        assertThat(hints).containsOnly(new Hint.Dirty(at("d/e"), Hint.Cause.ATTRIBUTES));
    }

    /// When the kernel's queue overflows, the event that `drain()` is waiting for is lost together with the other
    /// events.
    @Test
    void drainingInotifyEventsCompletesEvenIfTheKernelQueueOverflows() throws Exception {
        watcher.close();
        CountDownLatch isFull = new CountDownLatch(1);
        watcher = new InotifyWatcher(root, home.resolve("barrier"), echo(), hint -> {
            try {
                isFull.await();
                hints.add(hint);
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
            }
        });
        watcher.start(_ -> false);
        // Read the file in one call, because a second read at a later offset returns nothing for a file in
        // /proc/sys.
        int queued = Integer.parseInt(Files.readAllLines(Path.of("/proc/sys/fs/inotify/max_queued_events"))
                .getFirst());
        for (int i = 0; i < queued; i++) {
            // Each iteration causes at least two events. The kernel cannot merge them, because consecutive events
            // differ.
            Files.delete(Files.createFile(folder.resolve("f")));
        }
        CompletableFuture<Void> drained = watcher.drain();
        isFull.countDown();
        drained.get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
        assertThat(hints).anyMatch(Hint.EverythingDirty.class::isInstance);
    }

    /// The test also starts a new watcher while the reserved directories already exist.
    @Test
    void watcherIgnoresTheLockstepAndLostAndFoundDirectories() throws Exception {
        Files.createDirectories(folder.resolve(".lockstep/staged/d"));
        Files.createDirectories(folder.resolve("lost+found/d"));
        drain();
        assertThat(hints).isEmpty();
        watcher.close();
        watcher = new InotifyWatcher(root, home.resolve("barrier"), echo(), hints::add);
        watcher.start(_ -> false);
        Files.writeString(folder.resolve(".lockstep/staged/f"), "x");
        Files.writeString(folder.resolve("lost+found/f"), "x");
        drain();
        assertThat(hints).isEmpty();
        assertThat(watcher.state().directories()).isEqualTo(3);
    }

    @Test
    void newDirectoryIsAlreadyWatchedWhenItsCreationIsReported() throws Exception {
        Files.createDirectories(folder.resolve("a/b/c"));
        drain();
        assertThat(hints).contains(new Hint.DirtySubtree(at("a")));
        hints.clear();
        Files.writeString(folder.resolve("a/b/c/f"), "x");
        drain();
        assertThat(hints).contains(new Hint.Dirty(at("a/b/c/f"), Hint.Cause.CLOSED));
    }

    /// The test closes the inotify instance while the reader thread is using it.
    @Test
    void watcherRestartsAfterAReadError() throws Exception {
        assertThat(instances).hasSize(1);
        replaceWithDevNull(instances.iterator().next());
        Files.writeString(folder.resolve("d/unseen"), "x");
        Awaitility.await().atMost(PATIENCE).until(() -> hints.contains(new Hint.Unwatched()));
        hints.clear();
        Files.writeString(folder.resolve("d/e/f"), "x");
        drain();
        assertThat(hints).contains(new Hint.Dirty(at("d/e/f"), Hint.Cause.CLOSED));
        assertThat(watcher.state().degraded()).isNull();
        assertThat(watcher.state().directories()).isEqualTo(3);
    }

    /// `drain()` must not wait indefinitely for the events of an inotify instance that has failed.
    @Test
    void drainingInotifyEventsRequestsAFullRescanAfterAReadError() throws Exception {
        replaceWithDevNull(instances.iterator().next());
        Files.writeString(folder.resolve("d/unseen"), "x");
        drain();
        assertThat(hints).contains(new Hint.Unwatched());
    }

    /// The test removes the watch of a directory. This simulates a disk being mounted on that directory, because
    /// a mount causes no inotify event.
    @Test
    void scanRestoresAMissingInotifyWatch() throws Exception {
        int lastWatch = 5;
        removeWatch(instances.iterator().next(), lastWatch);
        Files.writeString(folder.resolve("d/e/f"), "x");
        drain();
        assertThat(hints).isEmpty();
        watcher.listed(at("d"));
        assertThat(watcher.state().degraded()).isNull();
        watcher.listed(at("d/e"));
        assertThat(watcher.state().degraded()).isEqualTo("directories that are not watched: 1");
        drain();
        assertThat(hints).containsExactly(new Hint.DirtySubtree(at("d/e")));
        Files.writeString(folder.resolve("d/e/f"), "x");
        drain();
        assertThat(hints).contains(new Hint.Dirty(at("d/e/f"), Hint.Cause.CLOSED));
        assertThat(watcher.state()).isEqualTo(new WatchState(3, null));
    }

    @SuppressWarnings("restricted") // only a native call can remove the watch of an existing directory
    private static void removeWatch(int instance, int watch) {
        Linker linker = Linker.nativeLinker();
        MethodHandle remove = linker.downcallHandle(
                linker.defaultLookup().find("inotify_rm_watch").orElseThrow(),
                FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
        try {
            assertThat((int) remove.invokeExact(instance, watch)).isZero();
        } catch (Throwable failed) {
            throw new IllegalStateException(failed);
        }
    }

    /// Replaces the file descriptor with /dev/null, so that the thread that reads it gets an end of file.
    @SuppressWarnings("restricted") // only a native call can replace a descriptor that another thread uses
    private static void replaceWithDevNull(int descriptor) {
        Linker linker = Linker.nativeLinker();
        SymbolLookup library = linker.defaultLookup();
        MethodHandle open = linker.downcallHandle(
                library.find("open").orElseThrow(),
                FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
                Linker.Option.firstVariadicArg(2));
        MethodHandle dup2 = linker.downcallHandle(
                library.find("dup2").orElseThrow(), FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
        MethodHandle close =
                linker.downcallHandle(library.find("close").orElseThrow(), FunctionDescriptor.of(JAVA_INT, JAVA_INT));
        try (Arena arena = Arena.ofConfined()) {
            int ended = (int) open.invokeExact(arena.allocateFrom("/dev/null"), 0);
            assertThat((int) dup2.invokeExact(ended, descriptor)).isEqualTo(descriptor);
            assertThat((int) close.invokeExact(ended)).isZero();
        } catch (Throwable failed) {
            throw new IllegalStateException(failed);
        }
    }
}
