package dev.lockstep.interfaces.cli.hooks;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.disk.state.DurableFiles;
import dev.lockstep.history.lock.LockState;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.locks.LeasedLock;
import dev.lockstep.interfaces.cli.locks.LockWait;
import dev.lockstep.interfaces.node.status.Finding;
import dev.lockstep.interfaces.node.status.FindingCode;
import dev.lockstep.interfaces.node.status.LastingFindings;
import dev.lockstep.interfaces.node.status.Severity;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/// Runs a hook when the lasting findings of one folder change. Each instance needs its own thread.
///
/// All servers see the same change. The first one to get the hook's lock runs the command, and updates the
/// [ReportedFindings], so that the others skip it. A server that cannot get the lock runs the command anyway, because a
/// repeated notification is better than none.
final class HealthHook {
    private static final Duration LOCK_TIMEOUT = Duration.ofMinutes(1);
    private static final long RETRY_MILLIS_MAX = 300_000;

    /// The other servers report a stopped node first. Its own server follows after this time, in case none of
    /// them runs.
    private static final Duration STOPPED_DELAY = Duration.ofMinutes(10);

    private final Hook hook;
    private final ApiClient.Connection connection;
    private final Path stateFile;
    private final Path sentFile;
    private final ReportedFindings reported = new ReportedFindings();
    private Notification sent = Notification.of("(unknown)", "this server", List.of(), List.of());
    private volatile @Nullable Instant failed;

    HealthHook(Hook hook, Path stateFile, ApiClient.Connection connection) {
        this.hook = hook;
        this.connection = connection;
        this.stateFile = stateFile;
        this.sentFile = Path.of(stateFile + ".sent");
    }

    boolean isFailing() {
        return failed != null;
    }

    /// Watches the findings until the thread is interrupted.
    void run() throws InterruptedException {
        try {
            sent = ApiClient.read(Files.readString(sentFile), Notification.class);
        } catch (IOException | JacksonException none) {
            // Without a saved state, all current findings are new.
        }
        Duration delay = Objects.requireNonNull(hook.healthDelay());
        long pollMillis = Math.clamp(delay.toMillis() / 4, 1_000, 5_000);
        LastingFindings lasting = new LastingFindings(delay, sent.findings());
        long answeredNanos = System.nanoTime();
        while (true) {
            List<Finding> coming = lasting.all();
            try {
                ClusterView view = connection.open().quietly("/v1/cluster").as(ClusterView.class);
                answeredNanos = System.nanoTime();
                sent = Notification.of(view.folder(), view.node(), List.of(), sent.findings());
                coming = lasting.see(view.findings(), view.silent(), answeredNanos);
            } catch (IOException silent) {
                Stream<Finding> stopped = System.nanoTime() - answeredNanos > STOPPED_DELAY.toNanos()
                        ? Stream.of(unreachable(silent))
                        : Stream.empty();
                coming = lasting.see(Stream.concat(coming.stream(), stopped).toList(), List.of(), System.nanoTime());
            }
            reported.see(coming);
            Notification next = Notification.of(sent.folder(), sent.node(), sent.findings(), lasting.all());
            if (next.hasChanges()) {
                deliver(next, coming);
            } else {
                failed = null;
            }
            Instant since = failed;
            Thread.sleep(
                    since == null
                            ? pollMillis
                            : Math.clamp(since.until(Instant.now()).toMillis(), pollMillis, RETRY_MILLIS_MAX));
        }
    }

    private Finding unreachable(IOException cause) {
        String title = "Lockstep does not answer on " + sent.node() + ".";
        return new Finding(
                FindingCode.NODE_UNREACHABLE.text(),
                Severity.NOW.text(),
                sent.node(),
                title,
                cause.getMessage() + ".",
                List.of());
    }

    private void deliver(Notification next, List<Finding> coming) throws InterruptedException {
        HookCommand.Ending ending = null;
        LeasedLock lock = ReportedFindings.isIsolated(coming) ? null : lock();
        try {
            ReportedFindings.News news = reported.news(lock == null ? 0 : lock.recorded(), sent.findings(), next);
            boolean isNew = news.notification().hasChanges();
            ending = isNew ? news.notification().send(hook) : new HookCommand.Ending(true, "done by another server");
            if (lock != null && isNew && ending.isDone()) {
                lock.record(news.checksum());
            }
        } catch (IOException failure) {
            ending = ending == null ? new HookCommand.Ending(false, "failed: " + failure.getMessage()) : ending;
        } finally {
            Optional.ofNullable(lock).ifPresent(LeasedLock::abandon);
        }
        sent = ending.isDone() ? next : sent;
        failed = ending.isDone() ? null : Objects.requireNonNullElse(failed, Instant.now());
        try {
            new DurableFiles().write(sentFile, Bytes.utf8(JsonMapper.shared().writeValueAsString(sent)));
            new HookState("0", new HookState.Ran("-", Instant.now()), ending.text(), failed).write(stateFile);
        } catch (IOException full) {
            System.out.println(hook.name() + ": " + full.getMessage());
        }
        System.out.println(hook.name() + ": " + ending.text());
    }

    private @Nullable LeasedLock lock() throws InterruptedException {
        try {
            return new LockWait(connection.open(), LockState.HOOKS + "/" + hook.name(), true, Duration.ZERO, _ -> {})
                    .acquire(LOCK_TIMEOUT, LOCK_TIMEOUT, _ -> false)
                    .orElse(null);
        } catch (IOException unavailable) {
            return null;
        }
    }
}
