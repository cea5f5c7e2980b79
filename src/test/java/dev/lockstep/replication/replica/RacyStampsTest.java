package dev.lockstep.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.replication.watch.Hint;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests edits that leave the stat data of a file unchanged, because the file system's clock is coarse.
final class RacyStampsTest {
    private static final long TICK_NANOS = 1_500_000_000L;

    @TempDir
    private Path home;

    private SoloFolder solo;
    private Path file;
    private final AtomicInteger reads = new AtomicInteger();
    /// The time at which the simulated file system clock stops. All later changes get the same ctime.
    private volatile long clockStopsAtNanos = Long.MAX_VALUE;

    @BeforeEach
    void found() throws IOException {
        solo = new SoloFolder(home);
        solo.seen = root -> (FolderRoot) coarse(root, FolderRoot.class);
        file = solo.folder.resolve("a");
        solo.start();
    }

    @AfterEach
    void close() throws Exception {
        solo.close();
    }

    @Test
    void inotifyDetectsAnEditDespiteUnchangedStatData() throws Exception {
        editUnseenBy(() -> {
            hint();
            solo.until(() -> holds("one"));
        });
        hint();
        solo.until(() -> holds("two"));
    }

    @Test
    void editIsDetectedAfterARestartDespiteUnchangedFileMetadata() throws Exception {
        editUnseenBy(() -> {
            hint();
            solo.until(() -> holds("one"));
            solo.stop();
        });
        solo.start();
        assertThat(holds("two")).isTrue();
    }

    /// The size and the mtime stay the same. Only the ctime changes, because programs cannot set it.
    @Test
    void offlineEditIsDetectedEvenIfTheMtimeIsUnchanged() throws Exception {
        Files.writeString(file, "one");
        hint();
        solo.until(() -> holds("one"));
        solo.until(() -> {
            hint();
            return isSettled();
        });
        FileTime before = Files.getLastModifiedTime(file);
        solo.stop();
        Files.writeString(file, "two");
        Files.setLastModifiedTime(file, before);
        solo.start();
        assertThat(holds("two")).isTrue();
    }

    @Test
    void unchangedFileIsNotRereadOnceItsTimestampsAreOldEnough() throws Exception {
        Files.writeString(file, "one");
        hint();
        solo.until(() -> holds("one"));
        solo.until(() -> {
            solo.barrier(true);
            return isSettled();
        });
        int before = reads.get();
        for (int i = 0; i < 3; i++) {
            solo.barrier(true);
        }
        assertThat(reads).hasValue(before);
    }

    @Test
    void receivedFileIsReadAgainOnlyAfterAWriteEvent() throws Exception {
        Files.writeString(file, "one");
        solo.awaitSettled();
        solo.peerEdits("a", "two");
        solo.until(() -> Files.readString(file).equals("two"));
        int before = reads.get();
        solo.replica().hint(new Hint.Dirty(RelativePath.of("a"), Hint.Cause.MOVED_IN));
        solo.barrier(true);
        assertThat(reads).hasValue(before);
        hint();
        solo.barrier(false);
        assertThat(reads).hasValueGreaterThan(before);
    }

    private boolean isSettled() {
        var held = solo.recorded("a");
        return held != null && held.isSettled();
    }

    private interface Act {
        void run() throws Exception;
    }

    /// Writes "one", waits until the node has detected it, and overwrites it with "two". Size, mtime and ctime
    /// stay the same.
    private void editUnseenBy(Act finding) throws Exception {
        // This time is earlier than the timestamp that the kernel will give the next write.
        Instant now = Instant.ofEpochMilli(System.currentTimeMillis() - 100);
        clockStopsAtNanos = now.toEpochMilli() * 1_000_000L;
        solo.wallClock = InstantSource.fixed(now);
        Files.writeString(file, "one");
        FileTime time = Files.getLastModifiedTime(file);
        finding.run();
        Files.writeString(file, "two");
        Files.setLastModifiedTime(file, time);
        solo.wallClock = InstantSource.fixed(now.plusNanos(2 * TICK_NANOS));
    }

    private boolean holds(String content) {
        return solo.catalog
                .read(view -> view.find(RelativePath.of("a")))
                .filter(entry -> entry.content().equals(SoloFolder.file(content)))
                .isPresent();
    }

    private void hint() {
        solo.replica().hint(new Hint.Dirty(RelativePath.of("a"), Hint.Cause.CLOSED));
    }

    // --- the slow clock ---

    private Object coarse(Object real, Class<?> type) {
        return Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, new SlowClock(real));
    }

    private final class SlowClock implements InvocationHandler {
        private final Object real;

        private SlowClock(Object real) {
            this.real = real;
        }

        @Override
        public @Nullable Object invoke(Object proxy, java.lang.reflect.Method method, Object @Nullable [] given)
                throws Throwable {
            if (method.getName().equals("clockTickNanos")) {
                return TICK_NANOS;
            }
            if (method.getName().matches("openRead|openFound")
                    && given != null
                    && RelativePath.of("a").equals(given[0])) {
                reads.incrementAndGet();
            }
            Object[] arguments = given == null
                    ? new Object[0]
                    : Arrays.stream(given).map(SlowClock::unwrapped).toArray();
            try {
                Object result = method.invoke(real, arguments);
                return switch (result) {
                    case Stamp stamp -> dated(stamp);
                    case FileHandle handle -> coarse(handle, FileHandle.class);
                    case null, default -> result;
                };
            } catch (InvocationTargetException failed) {
                throw failed.getCause();
            }
        }

        private static @Nullable Object unwrapped(@Nullable Object argument) {
            boolean isOurs = argument != null
                    && Proxy.isProxyClass(argument.getClass())
                    && Proxy.getInvocationHandler(argument) instanceof SlowClock;
            return isOurs ? ((SlowClock) Proxy.getInvocationHandler(argument)).real : argument;
        }

        private Stamp dated(Stamp stamp) {
            return new Stamp(
                    stamp.kind(),
                    stamp.device(),
                    stamp.inode(),
                    stamp.birthNanos(),
                    stamp.sizeBytes(),
                    stamp.mtimeNanos(),
                    Math.min(stamp.ctimeNanos(), clockStopsAtNanos),
                    stamp.mode(),
                    stamp.links(),
                    stamp.owner(),
                    stamp.group(),
                    stamp.lists(),
                    null);
        }
    }
}
