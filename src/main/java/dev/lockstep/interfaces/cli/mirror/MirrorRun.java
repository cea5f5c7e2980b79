package dev.lockstep.interfaces.cli.mirror;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.mirror.Mirror;
import dev.lockstep.interfaces.mirror.MirrorSource;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/// The main loop of a mirror. It retries failures, runs the hook, and reverts local changes from time to time.
final class MirrorRun {
    private static final Duration POLL = Duration.ofSeconds(20);
    private static final Duration SCAN_EVERY = Duration.ofMinutes(1);

    /// A large copy is scanned less often, so that scanning takes at most this fraction of the time.
    private static final int SCAN_SHARE = 50;

    private static final Duration SCAN_EVERY_MAX = Duration.ofMinutes(10);

    private static final int RETRY_SHARE = 10;
    private static final int PROBLEMS_MAX = 100;

    private final Mirror mirror;
    private final MirrorServers servers;
    private final MirrorDirectories directories;
    private final Polling.Attempt<Boolean, IOException> hook;
    private final Consumer<String> tell;

    /// The failures that have been reported since the last success.
    private final Set<String> problems = new HashSet<>();

    private long scanNanos = System.nanoTime();
    private long listings;
    private final RunDebouncer debouncer = new RunDebouncer(System::nanoTime);

    /// @param hook runs the user's command, and returns whether it has succeeded
    MirrorRun(
            Mirror mirror,
            MirrorServers servers,
            MirrorDirectories directories,
            Polling.Attempt<Boolean, IOException> hook,
            Consumer<String> tell) {
        this.mirror = mirror;
        this.servers = servers;
        this.directories = directories;
        this.hook = hook;
        this.tell = tell;
    }

    /// Brings the copy up to date, and returns the exit status.
    ///
    /// @param timeout how long to retry failures without any progress
    int once(Duration timeout) throws InterruptedException {
        long failingSinceNanos = System.nanoTime();
        boolean isHopeless = true;
        while (true) {
            long before = mirror.index() + mirror.downloadedBytes();
            try {
                // The second request for changes also tells the server that this mirror is no longer behind.
                if (mirror.advance(Duration.ZERO) && round(Duration.ZERO)) {
                    if (mirror.isHookDue()) {
                        runHook();
                    }
                    tell.accept(summary());
                    return mirror.isHookDue() || mirror.skippedEntries() > 0 ? ExitCode.FAILED : ExitCode.OK;
                }
                failingSinceNanos = System.nanoTime();
            } catch (IOException failure) {
                failingSinceNanos =
                        mirror.index() + mirror.downloadedBytes() == before ? failingSinceNanos : System.nanoTime();
                Duration left = Polling.left(failingSinceNanos + timeout.toNanos());
                Duration pause = failed(failure);
                int status = exitStatus(failure);
                isHopeless &= status != ExitCode.UNREACHABLE && status != ExitCode.NOT_IN_TIME;
                if (!pause.isZero() && (isHopeless || left.isZero())) {
                    return status;
                }
                isHopeless |= !pause.isZero();
                Thread.sleep(Collections.min(List.of(pause, left)));
            }
        }
    }

    private static int exitStatus(IOException failure) {
        return switch (failure) {
            case MirrorServers.ServerFailure server
            when server.status() == MirrorServers.ServerFailure.NO_RESPONSE -> ExitCode.UNREACHABLE;
            case MirrorServers.ServerFailure server ->
                server.status() >= HttpURLConnection.HTTP_INTERNAL_ERROR
                        ? ExitCode.NOT_IN_TIME
                        : ExitCode.of(server.status());
            case FolderException _, MirrorSource.Unsuitable _ -> ExitCode.FAILED;
            default -> ExitCode.NOT_IN_TIME;
        };
    }

    /// Follows the changes until the thread is interrupted or the directory disappears.
    void follow() throws IOException, InterruptedException {
        boolean isWaiting = false;
        while (directories.isInPlace()) {
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
            long begunNanos = System.nanoTime();
            try {
                boolean isCurrent = round(isWaiting ? pollTimeout() : Duration.ZERO);
                if (isCurrent) {
                    runHookIfDue();
                }
                if (isCurrent && !isWaiting) {
                    tell.accept(summary() + "; waiting for changes");
                    isWaiting = true;
                }
            } catch (IOException failure) {
                pauseAfter(failure, isWaiting ? 0 : System.nanoTime() - begunNanos);
                isWaiting = false;
            }
        }
        throw new IOException(directories.disk().folder().location()
                + " or the mirror's state has been deleted or moved; start the mirror again");
    }

    /// @return whether the copy is up to date
    private boolean round(Duration patience) throws IOException, InterruptedException {
        boolean isCurrent = mirror.advance(patience);
        if (isCurrent) {
            directories.group().noteApplied();
            directories.mode().widen();
        }
        if (mirror.listings() > listings) {
            // The listing has just been compared with the whole copy.
            listings = mirror.listings();
            scanNanos = System.nanoTime() + SCAN_EVERY.toNanos();
        }
        if (isCurrent && Polling.left(scanNanos).isZero()) {
            long begunNanos = System.nanoTime();
            mirror.revertLocalChanges();
            scanNanos = System.nanoTime()
                    + Math.clamp(
                            SCAN_SHARE * (System.nanoTime() - begunNanos),
                            SCAN_EVERY.toNanos(),
                            SCAN_EVERY_MAX.toNanos());
        }
        servers.succeeded();
        problems.clear();
        return isCurrent;
    }

    /// The server counts whole seconds, so the time until the next run is rounded up.
    private Duration pollTimeout() {
        return mirror.isHookDue()
                ? Collections.min(
                        List.of(POLL, debouncer.delay(mirror.changes()).plusMillis(999)))
                : POLL;
    }

    private void runHookIfDue() throws InterruptedException {
        if (mirror.isHookDue() && debouncer.delay(mirror.changes()).isZero()) {
            runHook();
        }
    }

    private void runHook() throws InterruptedException {
        try {
            if (hook.run()) {
                mirror.hookSucceeded();
            }
        } catch (IOException failure) {
            tell.accept("the command of --run will be repeated: " + failure.getMessage());
        }
        debouncer.ran(!mirror.isHookDue());
    }

    /// Waits after a failure. If the servers are not its cause, each attempt costs them a complete listing, so the
    /// pause grows with the duration of the attempt.
    private void pauseAfter(IOException failure, long tookNanos) throws InterruptedException {
        Duration pause = failed(failure);
        if (failure instanceof FolderException || failure instanceof MirrorSource.Unsuitable) {
            pause = pause.plusNanos(Math.min(RETRY_SHARE * tookNanos, SCAN_EVERY_MAX.toNanos()));
        }
        if (!pause.isZero()) {
            // The commits before the failure have been applied, and may have switched to a new release.
            runHookIfDue();
            Thread.sleep(pause);
        }
    }

    private Duration failed(IOException failure) {
        String problem = Objects.requireNonNullElse(failure.getMessage(), "the connection was interrupted");
        if (problems.size() == PROBLEMS_MAX) {
            problems.clear();
        }
        if (problems.add(problem)) {
            tell.accept(problem + " (the files are kept)");
        }
        return servers.failOver();
    }

    private String summary() {
        long files = mirror.files();
        int skipped = mirror.skippedEntries();
        return String.format(
                Locale.ROOT,
                "%,d %s at log index %d%s",
                files,
                files == 1 ? "file" : "files",
                mirror.index(),
                skipped == 0 ? "" : ", " + skipped + " skipped");
    }
}
