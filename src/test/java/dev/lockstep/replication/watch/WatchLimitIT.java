package dev.lockstep.replication.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Name;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.it.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests a watcher that has run out of inotify watches. The watcher runs in a user namespace, where the limit can be
/// changed without affecting the rest of the machine.
final class WatchLimitIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void fullScanIsRequestedOnlyWhenAllMissingWatchesWereAdded(@TempDir Path home) throws Exception {
        assumeTrue(
                Shell.run(home, List.of("unshare", "-Ur", "true"), TIMEOUT).code() == 0,
                "this user cannot create a user namespace");
        List<String> command = List.of(
                "unshare",
                "-Ur",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                InNamespace.class.getName());

        Shell.Ended ended = Shell.run(home, command, TIMEOUT);

        assertThat(ended.code()).as(ended.output()).isZero();
    }

    /// The program that runs in the user namespace.
    static final class InNamespace {
        private static final int DIRECTORIES = 50;

        private final List<Hint> hints = new CopyOnWriteArrayList<>();
        private final AtomicLong nanos = new AtomicLong();

        void main() throws IOException {
            Path folder = Files.createDirectory(Path.of("folder"));
            for (int i = 0; i < DIRECTORIES; i++) {
                Files.createDirectory(folder.resolve("d" + i));
            }
            Echo echo = new Echo(Files.createDirectory(Path.of("staged")), Name.of("new")::equals, _ -> false);
            Path barrier = Files.createDirectory(Path.of("barrier"));
            limitWatches(10);
            try (NativeFolderRoot root = NativeFolderRoot.open(folder.toAbsolutePath());
                    InotifyWatcher watcher =
                            new InotifyWatcher(root, barrier, echo, hints::add, new RetryTimer(nanos::get))) {
                watcher.start(_ -> false);
                for (int limit : List.of(10, 20)) {
                    retryWith(limit, folder);
                    assertThat(watcher.state().degraded()).isEqualTo(InotifyWatcher.NO_WATCHES);
                    assertThat(watcher.state().code()).isEqualTo(ErrorCode.INOTIFY_WATCHES);
                    assertThat(watcher.state().directories()).isBetween(limit - 3, limit);
                    assertThat(hints).doesNotContain(new Hint.Unwatched());
                }
                retryWith(100, folder);
                assertThat(watcher.state()).isEqualTo(new WatchState(DIRECTORIES + 1, null));
                assertThat(hints).containsOnlyOnce(new Hint.Unwatched());
            }
        }

        /// The watcher retries after it has reported its events. The report of a later event therefore shows that
        /// the retry has ended.
        private void retryWith(int limit, Path folder) throws IOException {
            limitWatches(limit);
            nanos.addAndGet(RetryTimer.PAUSE_NANOS);
            for (int round = 0; round < 2; round++) {
                int before = hints.size();
                Files.createSymbolicLink(folder.resolve(limit + "-" + round), folder);
                Awaitility.await()
                        .atMost(TIMEOUT)
                        .until(() -> hints.stream().skip(before).anyMatch(Hint.Dirty.class::isInstance));
            }
        }

        private static void limitWatches(int limit) throws IOException {
            Files.writeString(Path.of("/proc/sys/user/max_inotify_watches"), Integer.toString(limit));
        }
    }
}
