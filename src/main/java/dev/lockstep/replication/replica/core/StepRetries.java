package dev.lockstep.replication.replica.core;

import static dev.lockstep.replication.replica.core.RemoteChange.Suspended.DOWNLOADING;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderRules;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Schedules the retries of failed reconciliation steps, such as writing or removing a file. A step is retried
/// with exponential backoff, or as soon as the cause of the failure has disappeared. A [RetryKey] identifies the
/// step. Only the control loop uses this class.
public final class StepRetries {
    private static final long FIRST_NANOS = 2_000_000;
    private static final int DOUBLINGS_MAX = 10;
    /// After up to this many failures, the next retry is at most 32 ms away, and a closed file does not hurry it.
    private static final int HURRIED_COUNT_MAX = 5;

    private static final Failure NONE = new Failure();
    /// How long an error must last before the file is reported as unwritable. Many errors end sooner without
    /// help, for example when a program closes the file that it has saved.
    private static final long REFUSED_AFTER_NANOS = 500_000_000;

    private final Map<RetryKey, Failure> failures = new HashMap<>();
    /// For each step that is waiting for other steps, the number of the last plan that has held it back.
    private final Map<RetryKey, Long> held = new HashMap<>();
    /// The steps with a reported error, by the path of that error.
    private final Map<RelativePath, RetryKey> explainedAt = new HashMap<>();

    private final IncomingChanges incoming;
    private final LongSupplier clock;
    private boolean isAnyExplained;
    private long plans;
    private long planNanos;

    private static final class Failure {
        /// The number of failed attempts, or 0 after the backoff was reset.
        private int count;
        private long dueNanos;
        /// The error to show to the user; empty if there is nothing that the user could fix.
        private Optional<Problem> problem = Optional.empty();
        /// The time of the first reported error. A newer revision of the entry does not reset it.
        private OptionalLong explainedNanos = OptionalLong.empty();
        /// The time at which downloading the content first failed.
        private OptionalLong unfetchedNanos = OptionalLong.empty();
    }

    public StepRetries(IncomingChanges incoming, LongSupplier clock) {
        this.incoming = incoming;
        this.clock = clock;
    }

    /// Marks the start of a reconciliation plan. Only the steps whose backoff has expired by now may be retried
    /// in this plan.
    public void beginPlan() {
        planNanos = clock.getAsLong();
    }

    public boolean mayTry(RetryKey key) {
        Failure failure = failures.get(key);
        return failure == null || failure.count == 0 || (failure.dueNanos - planNanos <= 0 && !isDownloading(key));
    }

    public void failed(RetryKey key) {
        Failure failure = failure(key);
        failure.dueNanos = clock.getAsLong() + (FIRST_NANOS << failure.count);
        failure.count = Math.min(failure.count + 1, DOUBLINGS_MAX);
    }

    private Failure failure(RetryKey key) {
        return failures.computeIfAbsent(key, _ -> new Failure());
    }

    public void explain(RetryKey key, Problem problem) {
        Failure failure = failure(key);
        isAnyExplained = true;
        explainedAt.put(problem.path(), key);
        failure.explainedNanos = OptionalLong.of(failure.explainedNanos.orElseGet(clock));
        failure.problem = Optional.of(problem).filter(_ -> failure.count > 0);
    }

    /// Has a failed step retried at once, because a program has closed the file that it could not change.
    public void closed(RelativePath path) {
        RetryKey key = isAnyExplained ? explainedAt.get(path) : null;
        Failure failure = key == null ? null : failures.get(key);
        if (failure != null && failure.count > HURRIED_COUNT_MAX) {
            // The kernel sends the event just before the file is closed, so the backoff starts again.
            failure.count = 1;
            failure.dueNanos = clock.getAsLong();
        }
    }

    public boolean isExplained(RetryKey key, ErrorCode code) {
        return failures.getOrDefault(key, NONE)
                .problem
                .filter(one -> one.code() == code)
                .isPresent();
    }

    /// Returns the error of a reconciliation step that has been failing for at least 500 ms, or empty if there is
    /// none. Callers such as `lockstep sync` may stop waiting for such a step.
    public Optional<Problem> refusal(RetryKey key) {
        Failure failure = failures.getOrDefault(key, NONE);
        return hasLasted(failure.explainedNanos, REFUSED_AFTER_NANOS) ? failure.problem : Optional.empty();
    }

    private boolean hasLasted(OptionalLong sinceNanos, long nanos) {
        return sinceNanos.isPresent() && clock.getAsLong() - sinceNanos.getAsLong() >= nanos;
    }

    public boolean isExplained(RetryKey key) {
        return failures.getOrDefault(key, NONE).explainedNanos.isPresent();
    }

    /// Converts the last error of a failed reconciliation step into the reason why its change is held back.
    public HoldReason obstacle(RetryKey key) {
        if (isExplained(key, ErrorCode.NO_SPACE)) {
            return HoldReason.NO_SPACE;
        }
        return isFailing(key) ? HoldReason.UNWRITABLE : HoldReason.FETCHING;
    }

    private boolean isDownloading(RetryKey key) {
        return key instanceof RetryKey.OfEntry(EntryId id) && incoming.is(id, DOWNLOADING);
    }

    private boolean endDownload(RetryKey key) {
        return key instanceof RetryKey.OfEntry(EntryId id) && incoming.resume(id, DOWNLOADING);
    }

    public void notFetched(RetryKey key) {
        if (endDownload(key)) {
            failed(key);
        }
        failure(key).unfetchedNanos =
                OptionalLong.of(failure(key).unfetchedNanos.orElseGet(clock));
    }

    /// Returns whether a reconciliation step has a reported error, or has been unable to download its content for
    /// a minute. Later files do not wait for such a step, because it may fail indefinitely.
    public boolean isFailing(RetryKey key) {
        return isExplained(key)
                || hasLasted(failures.getOrDefault(key, NONE).unfetchedNanos, OrderRules.SLOW_NANOS_MAX);
    }

    public boolean isAnyExplained() {
        return isAnyExplained;
    }

    public List<Problem> problems(int limit) {
        // During a catch-up, there are thousands of steps that only wait for a download.
        if (!isAnyExplained) {
            return List.of();
        }
        return failures.values().stream()
                .flatMap(failure -> failure.problem.stream())
                .sorted(Comparator.comparing(Problem::path))
                .limit(limit)
                .toList();
    }

    /// Forgets the failed steps that were due for a retry but are no longer in the reconciliation plan.
    ///
    /// @return whether an error was forgotten, which may have held back other steps
    public boolean dropUntried() {
        boolean isUnblocking =
                isAnyExplained && failures.keySet().stream().anyMatch(key -> mayTry(key) && isExplained(key));
        held.values().removeIf(plan -> plan < plans);
        plans++;
        failures.keySet().removeIf(this::mayTry);
        explainedAt.values().removeIf(key -> !failures.containsKey(key));
        isAnyExplained = isAnyExplained && failures.keySet().stream().anyMatch(this::isExplained);
        return isUnblocking;
    }

    /// Marks a reconciliation step as waiting for another step. [#isWaiting] then returns true for the step, but
    /// no retry is scheduled.
    public void hold(RetryKey key) {
        held.put(key, plans);
        if (mayTry(key)) {
            renew(key);
        }
    }

    public boolean isWaiting(RetryKey key) {
        return failures.getOrDefault(key, NONE).count > 0 || held.containsKey(key);
    }

    public void retryNow(RetryKey key) {
        boolean _ = endDownload(key);
        failure(key).dueNanos = clock.getAsLong();
    }

    /// Resets the backoff of a failed reconciliation step, so that the step is retried immediately. This is
    /// needed after a new commit, which may have changed what the step has to do.
    public void renew(RetryKey key) {
        boolean _ = endDownload(key);
        Failure failure = failures.get(key);
        if (failure != null) {
            failure.count = 0;
            failure.problem = Optional.empty();
        }
    }

    public void forget(RetryKey key) {
        boolean _ = endDownload(key);
        held.remove(key);
        failures.remove(key);
    }

    /// Returns the nanoseconds until the next retry is due; [Long#MAX_VALUE] if no retry is scheduled.
    public long restNanos() {
        long nowNanos = clock.getAsLong();
        long rest = Long.MAX_VALUE;
        for (Map.Entry<RetryKey, Failure> one : failures.entrySet()) {
            long untilDue = Math.max(0, one.getValue().dueNanos - nowNanos);
            rest = untilDue < rest && one.getValue().count > 0 && !isDownloading(one.getKey()) ? untilDue : rest;
        }
        return rest;
    }
}
