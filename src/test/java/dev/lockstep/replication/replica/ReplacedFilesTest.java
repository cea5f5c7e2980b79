package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Inotify;
import dev.lockstep.disk.folder.RenameMode;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests files that the node replaces while programs are using them.
final class ReplacedFilesTest {
    @TempDir
    private Path home;

    private SoloFolder solo;
    private Path file;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        file = Files.writeString(solo.folder.resolve("a"), "one");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void remoteEditMovesThePreviousFileToTheVersionHistory() throws Exception {
        replaceByPeer("two");
        solo.awaitSettled();
        assertThat(solo.names("staged")).isEmpty();
        assertThat(history("one")).hasContent("one");
    }

    @Test
    void replacedFileMovesToVersionHistoryEvenIfOpenForReading() throws Exception {
        try (RandomAccessFile reader = new RandomAccessFile(file.toFile(), "r")) {
            replaceByPeer("two");
            solo.awaitSettled();
            assertThat(solo.names("staged")).isEmpty();
            assertThat(reader.readLine()).isEqualTo("one");
        }
        assertThat(history("one")).hasContent("one");
    }

    @Test
    void writingThroughAHardLinkDoesNotChangeAnOldFileVersion() throws Exception {
        Path other = Files.createLink(home.resolve("other"), file);
        replaceByPeer("two");
        solo.awaitSettled();
        Files.writeString(other, "written elsewhere");
        assertThat(history("one")).hasContent("one");
        assertThat(solo.names("staged")).isEmpty();
    }

    /// The program opens the file just as the node replaces it, and writes as soon as the open call returns.
    @Test
    void writeDuringFileReplacementIsNotLost() throws Exception {
        solo.stop();
        ExecutorService programs = Executors.newSingleThreadExecutor();
        List<Future<?>> written = new ArrayList<>();
        solo.seen = root -> before(root, RenameMode.EXCHANGE, () -> {
            if (!written.isEmpty()) {
                return null;
            }
            CountDownLatch opens = new CountDownLatch(1);
            written.add(programs.submit(() -> {
                opens.countDown();
                try (RandomAccessFile writer = new RandomAccessFile(file.toFile(), "rw")) {
                    writer.write(bytes("ONE"));
                }
                return null;
            }));
            opens.await();
            // Give the program time to block in its open call. The test also has to pass if the program has not
            // got that far.
            LockSupport.parkNanos(2_000_000);
            return null;
        });
        solo.start();
        solo.peerEdits("a", "two");
        solo.until(() -> !written.isEmpty());
        written.getFirst().get();
        solo.until(() -> solo.files().containsValue("ONE"));
        programs.shutdown();
        solo.awaitSettled();
        assertThat(solo.files()).containsValue("ONE");
        assertThat(solo.names("staged")).isEmpty();
    }

    /// While the node holds a kernel lease on a file, a non-blocking open of that file would fail.
    @Test
    void kernelLeaseIsNeverTakenOnAFileInsideTheFolder() throws Exception {
        solo.stop();
        Set<Path> leased = ConcurrentHashMap.newKeySet();
        solo.seen = root -> leasing(root, leased, true);
        solo.start();
        replaceByPeer("two");
        solo.awaitSettled();
        assertThat(leased).isNotEmpty().noneMatch(path -> path.startsWith(solo.folder));
    }

    /// Without a lease, each check for writers has to list the open files of all processes, which delays the
    /// control loop.
    @Test
    void checkForWritingProcessesIsRateLimitedIfFileLeasesAreUnavailable() throws Exception {
        solo.stop();
        List<Path> asked = new CopyOnWriteArrayList<>();
        solo.seen = root -> leasing(root, asked, false);
        solo.start();
        replaceByPeer("two");
        solo.awaitSettled();
        solo.pass(Duration.ofSeconds(3));
        asked.clear();

        for (int i = 0; i < 10; i++) {
            solo.pass(Duration.ofSeconds(3));
        }

        assertThat(asked).isEmpty();
        assertThat(solo.names("staged")).hasSize(1);
        solo.pass(Duration.ofMinutes(1));
        solo.untilAsserted(() -> assertThat(solo.names("staged")).isEmpty());
        assertThat(history("one")).hasContent("one");
    }

    /// Programs that watch the folder consider a file deleted if its last event is a removal.
    @Test
    void lastInotifyEventOfAReplacedFileIsCloseWrite() throws Exception {
        assertThat(lastEvents(() -> replaceByPeer("two")).get("a")).isEqualTo(Inotify.CLOSE_WRITE);
    }

    /// A swap can occur, for example, when another node has renamed two files in a cycle.
    @Test
    void swappedFilesDoNotAppearDeletedToInotifyWatchers() throws Exception {
        Files.writeString(solo.folder.resolve("b"), "two");
        solo.awaitSettled();
        Map<String, Integer> last = lastEvents(() -> {
            solo.peerCommits(new Change.Move(List.of(
                    new Change.Relocation(solo.entry("a").id(), solo.entryPath("b")),
                    new Change.Relocation(solo.entry("b").id(), solo.entryPath("a")))));
            solo.until(() -> Files.readString(file).equals("two"));
        });
        assertThat(last).containsOnlyKeys("a", "b").doesNotContainValue(Inotify.MOVED_FROM);
    }

    /// If its path were missing for longer, an application would create a new directory there.
    @Test
    void directoryThatKeepsItsPathInASwapIsMovedRightAfterTheExchange() throws Exception {
        Files.createDirectories(solo.folder.resolve("app/data/uploads"));
        Files.createDirectories(solo.folder.resolve("next/data"));
        Files.writeString(solo.folder.resolve("next/index"), "new");
        Path logo = Files.writeString(solo.folder.resolve("app/data/uploads/logo"), "logo");
        solo.awaitSettled();
        List<Boolean> hadLogo = new ArrayList<>();
        FailPoint.observe(point -> {
            if (point == FailPoint.PLACING_MOVED) {
                hadLogo.add(Files.exists(logo));
            }
        });
        try {
            solo.peerCommits(new Change.Move(List.of(
                    new Change.Relocation(solo.entry("app").id(), solo.entryPath("previous")),
                    new Change.Relocation(solo.entry("next").id(), solo.entryPath("app")),
                    new Change.Relocation(solo.entry("app/data/uploads").id(), solo.entryPath("next/data/uploads")))));
            long logIndex = solo.logIndex();
            solo.awaitSettled();
            assertThat(solo.logIndex()).isEqualTo(logIndex);
        } finally {
            FailPoint.observe(null);
        }

        assertThat(hadLogo).containsOnly(true);
        assertThat(solo.files()).containsEntry("app/index", "new").containsEntry("app/data/uploads/logo", "logo");
        assertThat(solo.folder.resolve("previous/data")).isEmptyDirectory();
    }

    private interface Act {
        void run() throws Exception;
    }

    /// Runs an action, and returns the last inotify event for each file name. Only renames, deletions and closes
    /// after writing are considered.
    private Map<String, Integer> lastEvents(Act act) throws Exception {
        int telling = Inotify.MOVED_TO | Inotify.MOVED_FROM | Inotify.CLOSE_WRITE | Inotify.DELETE;
        Map<String, Integer> last = new HashMap<>();
        try (Inotify inotify = Inotify.open()) {
            int _ = inotify.addWatch(solo.folder);
            act.run();
            solo.awaitSettled();
            Files.createFile(solo.folder.resolve("end"));
            while (!last.containsKey("end")) {
                inotify.read(0, () -> {}).stream()
                        .filter(event -> event.is(telling))
                        .forEach(event -> last.put(event.name().toUtf8(), event.mask() & telling));
            }
        }
        last.remove("end");
        return last;
    }

    private void replaceByPeer(String content) {
        solo.peerEdits("a", content);
        solo.until(() -> Files.readString(file).equals(content));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private Path history(String content) {
        return solo.state
                .resolve("history")
                .resolve(Digest.of(Bytes.utf8(content)).toString());
    }

    /// Returns a root that records the files for which a lease is requested.
    private static FolderRoot leasing(FolderRoot real, Collection<Path> leased, boolean isGranted) {
        return observed(
                real,
                _ -> {},
                result -> !(result instanceof FileHandle file)
                        ? result
                        : Proxy.newProxyInstance(
                                FileHandle.class.getClassLoader(),
                                new Class<?>[] {FileHandle.class},
                                (_, method, given) -> {
                                    if (method.getName().equals("tryToHoldOffWriters")) {
                                        leased.add(real.location()
                                                .resolve(file.path().toString()));
                                    }
                                    return method.getName().equals("isLeased") && !isGranted
                                            ? (Object) false
                                            : invoke(method, file, given);
                                }));
    }

    /// Returns a root that runs an action just before each rename with the given mode.
    private static FolderRoot before(FolderRoot real, RenameMode mode, Callable<?> act) {
        return observed(
                real,
                arguments -> {
                    if (arguments.contains(mode)) {
                        act.call();
                    }
                },
                result -> result);
    }

    private interface Call {
        void with(List<?> arguments) throws Exception;
    }

    private static FolderRoot observed(FolderRoot real, Call before, UnaryOperator<@Nullable Object> after) {
        return (FolderRoot) Proxy.newProxyInstance(
                FolderRoot.class.getClassLoader(),
                new Class<?>[] {FolderRoot.class, Real.class},
                (_, method, given) -> {
                    if (method.getName().equals("real")) {
                        return real;
                    }
                    Object[] arguments = given == null ? new Object[0] : given.clone();
                    for (int i = 0; i < arguments.length; i++) {
                        arguments[i] = arguments[i] instanceof Real other ? other.real() : arguments[i];
                    }
                    before.with(List.of(arguments));
                    return after.apply(invoke(method, real, arguments));
                });
    }

    private static @Nullable Object invoke(Method method, Object on, Object @Nullable [] arguments) throws Throwable {
        try {
            return method.invoke(on, arguments);
        } catch (InvocationTargetException thrown) {
            throw thrown.getCause();
        }
    }

    /// Gives access to the wrapped root.
    private interface Real {
        FolderRoot real();
    }
}
