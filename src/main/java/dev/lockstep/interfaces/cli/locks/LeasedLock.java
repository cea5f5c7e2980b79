package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.history.lock.Lease;
import dev.lockstep.history.lock.LockState;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A cluster lock that this process holds. A background thread renews the lease until the lock is released or lost.
/// Thread-safe.
public final class LeasedLock {
    /// How long the lock is held for the child processes of a command that has exited, by default.
    public static final int CHILDREN_SECONDS = 30;
    /// How long a release waits for large files to be committed.
    public static final Duration COMMIT_MAX = Duration.ofMinutes(10);
    /// How long a request is repeated while the node is restarting, or no majority answers.
    private static final Duration OUTAGE_MAX = Duration.ofSeconds(30);

    private final ApiClient client;
    private final String uri;
    private final String id;
    private final LockState granted;
    private final String predecessor;
    private final Lease lease;
    private final Thread renewing;
    private volatile @Nullable CommandWatchdog watchdog;

    /// @param askedNanos when the request was sent that acquired the lock
    LeasedLock(ApiClient client, String uri, String id, LockState granted, String predecessor, long askedNanos) {
        this.client = client;
        this.uri = uri;
        this.id = id;
        this.granted = granted;
        this.predecessor = predecessor;
        this.lease = new Lease(CommandWatchdog::nowNanos, askedNanos);
        this.renewing = Thread.ofPlatform().daemon().name("lease").start(this::renew);
    }

    private void renew() {
        try {
            for (Duration pause = Lease.RENEW_EVERY;
                    !lease.isOver();
                    pause = renewOnce() ? Lease.RENEW_EVERY : LockWait.RETRY) {
                Thread.sleep(pause);
            }
        } catch (InterruptedException released) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean renewOnce() {
        long askedNanos = CommandWatchdog.nowNanos();
        try {
            if (send("renew", 0, Lease.LENGTH).as(LockState.class).isGranted()) {
                lease.renew(askedNanos);
            } else {
                lease.revoke();
            }
        } catch (IOException failed) {
            return false;
        }
        Optional.ofNullable(watchdog).ifPresent(running -> running.follow(lease));
        return true;
    }

    private ApiClient.Answer send(String action, long coveredIndex, Duration timeout) throws IOException {
        return client.postQuietly(
                "/v1/locks/" + uri,
                new RequestBodies.Lock(action, id, false, 0, coveredIndex, LockWait.ROUND.toMillis()),
                timeout);
    }

    /// Returns the node of the last holder for which this process had to wait, or an empty string.
    String predecessor() {
        return predecessor;
    }

    boolean isLost() {
        return lease.isOver();
    }

    /// Returns the log index up to which an earlier holder has handled all changes, or 0. An index beyond the end
    /// of the log was recorded before `lockstep recover`, and does not count.
    public long coveredIndex() {
        return granted.coveredIndex() < granted.version() ? granted.coveredIndex() : 0;
    }

    /// Returns the number that the last run has passed to [#record], or 0.
    public long recorded() {
        return granted.coveredIndex();
    }

    private long token() {
        return Objects.requireNonNull(granted.holder()).token();
    }

    /// Records in the catalog that the job runs under this lock.
    public void record(long coveredIndex) throws IOException, InterruptedException {
        var _ = patiently("record", coveredIndex);
    }

    /// Starts a command that is stopped when the lease ends. Call [#finish] when it has exited.
    public Process start(ProcessBuilder command) throws IOException {
        command.environment().put("LOCKSTEP_TOKEN", Long.toString(token()));
        CommandWatchdog started = new CommandWatchdog();
        watchdog = started;
        return started.start(command, lease);
    }

    /// Sends a signal to the command. Returns false if no command has been started.
    boolean signal(String name) {
        CommandWatchdog running = watchdog;
        if (running != null) {
            running.signal(name);
        }
        return running != null;
    }

    /// Waits for the processes that the command has left behind, and stops them after the timeout.
    ///
    /// @param tell receives a message if processes were stopped
    /// @throws LockWait.Failed if the command was stopped because the lease had ended
    public void finish(Duration timeout, Consumer<String> tell) throws LockWait.Failed, InterruptedException {
        CommandWatchdog running = watchdog;
        CommandWatchdog.SessionEnd end = running == null ? CommandWatchdog.SessionEnd.EXITED : running.finish(timeout);
        if (end == CommandWatchdog.SessionEnd.CHILDREN_STOPPED) {
            tell.accept("child processes of the command were stopped, because they were still running "
                    + timeout.toSeconds() + " s after it had exited");
        } else if (end == CommandWatchdog.SessionEnd.LEASE_ENDED) {
            throw new LockWait.Failed("the command was stopped, because its lease could not be renewed for "
                    + Lease.LENGTH.toSeconds() + " s; run `lockstep status` to see why");
        }
    }

    /// Waits until the files at and below the path are committed, and releases the lock. If this fails, the node
    /// releases the lock itself once the files are committed.
    public void release() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + COMMIT_MAX.toNanos();
        try {
            while (true) {
                long begunNanos = System.nanoTime();
                Responses.Released released = patiently("release", 0);
                if (released.done()) {
                    return;
                }
                // If the request failed before its timeout, waiting longer will not help.
                boolean isEarly = System.nanoTime() - begunNanos < LockWait.ROUND.toNanos();
                if (isEarly || isLost() || System.nanoTime() - deadline > 0) {
                    throw new LockWait.Failed(String.join("; ", released.unsettled()));
                }
            }
        } catch (LockWait.Failed failed) {
            throw new LockWait.Failed("the command has ended, but the lock stays held until its files are committed: "
                    + failed.getMessage());
        } finally {
            renewing.interrupt();
        }
    }

    private Responses.Released patiently(String action, long coveredIndex) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + OUTAGE_MAX.toNanos();
        while (true) {
            try {
                return send(action, coveredIndex, OUTAGE_MAX).as(Responses.Released.class);
            } catch (IOException failed) {
                String reason = LockWait.temporary(failed);
                if (System.nanoTime() - deadline > 0) {
                    throw new LockWait.Failed(reason);
                }
            }
            Thread.sleep(LockWait.RETRY);
        }
    }

    /// Releases the lock without waiting for any files. If this fails, the node releases the lock itself later.
    public void abandon() {
        renewing.interrupt();
        try {
            var _ = send("abandon", 0, LockWait.ROUND);
        } catch (IOException failed) {
            // The lease is no longer renewed, so the lock expires.
        }
    }
}
