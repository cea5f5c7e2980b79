package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.history.lock.Lease;
import dev.lockstep.history.lock.LockState;
import dev.lockstep.history.verify.GatherReport;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Waits for a cluster lock, and then for the files at and below its path.
public final class LockWait {
    static final Duration ROUND = Duration.ofSeconds(5);
    static final Duration RETRY = Duration.ofMillis(200);

    /// How long a new holder waits for its files before it lets other servers go first. A server with a full disk
    /// must not block the others. The time doubles with each attempt, so that a slow server also gets its turn.
    private static final Duration FIRST_TURN = Duration.ofSeconds(15);

    private final ApiClient client;
    private final String uri;
    private final boolean isTakeover;
    private final Duration period;
    private final Consumer<String> tell;

    /// @param uri the path of the lock, encoded as in API URLs
    /// @param isTakeover whether to take the lock from a holder whose server is silent
    /// @param period if the job has run within this period, the lock is not acquired; zero for an ordinary lock
    /// @param tell receives each new reason for waiting
    public LockWait(ApiClient client, String uri, boolean isTakeover, Duration period, Consumer<String> tell) {
        this.client = client;
        this.uri = uri;
        this.isTakeover = isTakeover;
        this.period = period;
        this.tell = tell;
    }

    Duration period() {
        return period;
    }

    /// Thrown if the lock could not be acquired or released in time, or was lost. The message says why.
    public static final class Failed extends IOException {
        Failed(String reason) {
            super(reason);
        }
    }

    /// Returns the lock once this folder has the files of its previous holders.
    ///
    /// @param lockTimeout how long to wait while somebody else holds the lock, or no majority answers
    /// @param filesTimeout how long to wait in all, if the files are slow to arrive
    /// @param held receives the lock as soon as it is held, so that a signal handler can abandon it. Returns
    ///     whether the files are needed
    /// @return empty if the job has run within its period
    public Optional<LeasedLock> acquire(Duration lockTimeout, Duration filesTimeout, Predicate<LeasedLock> held)
            throws IOException, InterruptedException {
        long begunNanos = System.nanoTime();
        for (Duration turn = FIRST_TURN; ; turn = Collections.min(List.of(turn.multipliedBy(2), LockedRun.FOREVER))) {
            LeasedLock lock = claim(begunNanos + lockTimeout.toNanos());
            if (lock == null) {
                return Optional.empty();
            }
            boolean isReady = false;
            try {
                isReady = !held.test(lock)
                        || gather(lock, begunNanos + filesTimeout.toNanos(), System.nanoTime() + turn.toNanos());
            } finally {
                if (!isReady) {
                    lock.abandon();
                }
            }
            if (isReady) {
                return Optional.of(lock);
            }
            // Waiters on other servers take the lock during this pause.
            Thread.sleep(Lease.RENEW_EVERY);
        }
    }

    private @Nullable LeasedLock claim(long deadline) throws IOException, InterruptedException {
        String id = UUID.randomUUID().toString();
        RequestBodies.Lock request = new RequestBodies.Lock("acquire", id, isTakeover, period.toMillis(), 0, 0);
        String told = "";
        String predecessor = "";
        while (true) {
            long askedNanos = CommandWatchdog.nowNanos();
            LockState state = null;
            Delay delay;
            try {
                state = client.postQuietly("/v1/locks/" + uri, request, ROUND.multipliedBy(4))
                        .as(LockState.class);
                delay = delay(state.holder());
            } catch (IOException failed) {
                delay = new Delay(temporary(failed));
            }
            LeasedLock lock = state != null && state.isGranted()
                    ? new LeasedLock(client, uri, id, state, predecessor, askedNanos)
                    : null;
            if (state != null && state.isRecent()) {
                Optional.ofNullable(lock).ifPresent(LeasedLock::abandon);
                return null;
            }
            if (lock != null) {
                return lock;
            }
            if (System.nanoTime() - deadline >= 0) {
                throw new Failed(delay.reason());
            }
            if (!delay.gist().equals(told)) {
                tell.accept(delay.reason());
            }
            told = delay.gist();
            predecessor = state == null || state.holder() == null
                    ? predecessor
                    : state.holder().node();
            awaitChange(state, deadline);
        }
    }

    /// @param gist the reason without the age of the lock, which changes all the time and is not a new reason
    private record Delay(String reason, String gist) {
        Delay(String reason) {
            this(reason, reason);
        }
    }

    private Delay delay(LockState.@Nullable Holder holder) {
        if (holder == null) {
            return new Delay("other servers are taking the lock in turn");
        }
        String who = holder.user() + " on " + holder.node();
        boolean isServerSilent = !isTakeover
                && System.currentTimeMillis() - holder.since() > ROUND.toMillis()
                && isSilent(holder.node());
        String advice = isServerSilent
                ? "; " + holder.node()
                        + " does not answer, and may have files that are not committed. To go on without them, use --takeover"
                : "";
        return new Delay(who + " has held it for " + LocksCommand.age(holder) + advice, who + advice);
    }

    private boolean isSilent(String node) {
        try {
            return client.quietly("/v1/cluster").as(ClusterView.class).nodes().stream()
                    .anyMatch(row -> row.node().equals(node) && !row.answers());
        } catch (IOException unknown) {
            return false;
        }
    }

    /// Returns the reason for a failure that may pass, such as a restart of the node. Rethrows any other failure.
    static String temporary(IOException failed) throws IOException {
        if (!(failed instanceof ApiClient.Refused refused)) {
            return "this server's node does not answer";
        }
        if (refused.statusCode() != HttpURLConnection.HTTP_UNAVAILABLE) {
            throw refused;
        }
        return refused.getMessage();
    }

    /// The wait is a separate request that changes nothing. A request that waited and then acquired the lock
    /// could do so after its sender had been killed.
    private void awaitChange(@Nullable LockState seen, long deadline) throws InterruptedException {
        long seconds = Math.min(Polling.left(deadline).toSeconds(), Lease.RENEW_EVERY.toSeconds());
        try {
            if (seen != null && seconds > 0) {
                client.quietly("/v1/locks/" + uri + "?wait=" + (seen.version() == 0 ? 0 : seconds) + "&version="
                                + seen.version())
                        .requireSuccess();
                return;
            }
        } catch (IOException failed) {
            // The next attempt to acquire the lock reports the failure.
        }
        Thread.sleep(RETRY);
    }

    /// @return false if the lease or the turn ended while the files were arriving
    private boolean gather(LeasedLock lock, long deadline, long turnEnd) throws IOException, InterruptedException {
        String told = "";
        while (!lock.isLost() && System.nanoTime() - turnEnd < 0) {
            String reason;
            try {
                GatherReport report = client.postQuietly(
                                "/v1/gather/" + uri + "?lock=true&predecessor=" + lock.predecessor(),
                                new RequestBodies.Gather(false, ROUND.toMillis()),
                                ROUND.multipliedBy(6))
                        .as(GatherReport.class);
                if (report.done()) {
                    return !lock.isLost();
                }
                reason = String.join("; ", report.unsettled());
            } catch (IOException failed) {
                reason = temporary(failed);
            }
            if (System.nanoTime() - deadline >= 0) {
                throw new Failed(reason);
            }
            if (!reason.equals(told)) {
                tell.accept(reason);
            }
            told = reason;
            Thread.sleep(RETRY);
        }
        return false;
    }
}
