package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.space.InsufficientSpace;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderRules;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;

/// Schedules the retries of failed reconciliation steps, such as writing or removing a file. A step is retried
/// with exponential backoff, or as soon as the cause of the failure has disappeared. A [RetryKey] identifies the
/// step. Only the control loop uses this class.
public final class StepRetries {
    private static final long FIRST_NANOS = 2_000_000;
    private static final int DOUBLINGS_MAX = 10;
    /// How long an error must last before the file is reported as unwritable. Many errors end sooner without
    /// help, for example when a program closes the file that it has saved.
    private static final long REFUSED_AFTER_NANOS = 500_000_000;

    /// @param problem the error to show to the user; empty if there is nothing that the user could fix
    private record Attempt(int count, long dueNanos, Optional<Problem> problem) {}

    private final Map<RetryKey, Attempt> failed = new HashMap<>();
    /// For each failed reconciliation step, the time of its first reported error. A newer revision of the entry
    /// does not reset this time.
    private final Map<RetryKey, Long> explainedNanos = new HashMap<>();
    /// For each reconciliation step, the time at which downloading its file content first failed.
    private final Map<RetryKey, Long> unfetchedNanos = new HashMap<>();
    /// The steps of the current reconciliation plan that are waiting for other steps. The next field, `wereHeld`,
    /// contains the waiting steps of both the current and the previous plan.
    private final Set<RetryKey> held = new HashSet<>();

    private final Set<RetryKey> wereHeld = new HashSet<>();
    /// The reconciliation steps that are suspended until their file content has been downloaded.
    private final Set<RetryKey> paused = new HashSet<>();

    private final LongSupplier clock;
    private long planNanos;

    public StepRetries(LongSupplier clock) {
        this.clock = clock;
    }

    /// Marks the start of a reconciliation plan. Only the steps whose backoff has expired by now may be retried
    /// in this plan.
    public void beginPlan() {
        planNanos = clock.getAsLong();
    }

    public boolean mayTry(RetryKey key) {
        Attempt attempt = failed.get(key);
        return attempt == null || (attempt.dueNanos() - planNanos <= 0 && !isPaused(key));
    }

    public void failed(RetryKey key) {
        Attempt before = failed.get(key);
        int count = before == null ? 0 : Math.min(before.count() + 1, DOUBLINGS_MAX);
        Optional<Problem> known = before == null ? Optional.empty() : before.problem();
        failed.put(key, new Attempt(count, clock.getAsLong() + (FIRST_NANOS << count), known));
    }

    public void explain(RetryKey key, RelativePath path, String reason) {
        explainedNanos.putIfAbsent(key, clock.getAsLong());
        Optional<Problem> problem = Optional.of(new Problem(path, reason));
        failed.computeIfPresent(key, (_, attempt) -> new Attempt(attempt.count(), attempt.dueNanos(), problem));
    }

    public boolean isExplained(RetryKey key, String reason) {
        Attempt attempt = failed.get(key);
        return attempt != null
                && attempt.problem().filter(one -> one.reason().equals(reason)).isPresent();
    }

    /// Returns the error of a reconciliation step that has been failing for at least 500 ms, or empty if there is
    /// none. Callers such as `lockstep sync` may stop waiting for such a step.
    public Optional<Problem> refusal(RetryKey key) {
        Long sinceNanos = explainedNanos.get(key);
        Attempt attempt = failed.get(key);
        return sinceNanos == null || attempt == null || clock.getAsLong() - sinceNanos < REFUSED_AFTER_NANOS
                ? Optional.empty()
                : attempt.problem();
    }

    public boolean isExplained(RetryKey key) {
        return explainedNanos.containsKey(key);
    }

    /// Converts the last error of a failed reconciliation step into the reason why its change is held back.
    public HoldReason obstacle(RetryKey key) {
        Attempt attempt = failed.get(key);
        if (attempt != null
                && attempt.problem()
                        .filter(one -> InsufficientSpace.isNamedBy(one.reason()))
                        .isPresent()) {
            return HoldReason.NO_SPACE;
        }
        return isHopeless(key) ? HoldReason.UNWRITABLE : HoldReason.FETCHING;
    }

    /// Suspends the retries of a failed reconciliation step until the download of its file content has ended.
    public void pause(RetryKey key) {
        paused.add(key);
    }

    public boolean isPaused(RetryKey key) {
        return paused.contains(key);
    }

    public void notFetched(RetryKey key) {
        if (paused.remove(key)) {
            failed(key);
        }
        unfetchedNanos.putIfAbsent(key, clock.getAsLong());
    }

    /// Returns whether a reconciliation step has a reported error, or has been unable to download its content for
    /// a minute. Later files do not wait for such a step, because it may fail indefinitely.
    public boolean isHopeless(RetryKey key) {
        Long sinceNanos = unfetchedNanos.get(key);
        return isExplained(key) || (sinceNanos != null && clock.getAsLong() - sinceNanos >= OrderRules.SLOW_NANOS_MAX);
    }

    public boolean isAnyExplained() {
        return !explainedNanos.isEmpty();
    }

    public List<Problem> problems(int limit) {
        return failed.values().stream()
                .flatMap(attempt -> attempt.problem().stream())
                .sorted(Comparator.comparing(Problem::path))
                .limit(limit)
                .toList();
    }

    /// Forgets the failed steps that were due for a retry but are no longer in the reconciliation plan.
    public void dropUntried() {
        wereHeld.retainAll(held);
        held.clear();
        failed.entrySet().removeIf(one -> one.getValue().dueNanos() - planNanos <= 0 && !isPaused(one.getKey()));
        explainedNanos.keySet().retainAll(failed.keySet());
        unfetchedNanos.keySet().retainAll(failed.keySet());
    }

    /// Marks a reconciliation step as waiting for another step. [#isWaiting] then returns true for the step, but
    /// no retry is scheduled.
    public void hold(RetryKey key) {
        held.add(key);
        wereHeld.add(key);
        if (mayTry(key)) {
            failed.remove(key);
        }
    }

    public boolean isWaiting(RetryKey key) {
        return failed.containsKey(key) || wereHeld.contains(key);
    }

    public void retryNow(RetryKey key) {
        paused.remove(key);
        failed.computeIfPresent(
                key, (_, attempt) -> new Attempt(attempt.count(), clock.getAsLong(), attempt.problem()));
    }

    /// Resets the backoff of a failed reconciliation step, so that the step is retried immediately. This is
    /// needed after a new commit, which may have changed what the step has to do.
    public void renew(RetryKey key) {
        paused.remove(key);
        failed.remove(key);
    }

    public void forget(RetryKey key) {
        paused.remove(key);
        wereHeld.remove(key);
        failed.remove(key);
        explainedNanos.remove(key);
        unfetchedNanos.remove(key);
    }

    /// Returns the nanoseconds until the next retry is due; [Long#MAX_VALUE] if no retry is scheduled.
    public long restNanos() {
        long nowNanos = clock.getAsLong();
        long rest = Long.MAX_VALUE;
        for (Map.Entry<RetryKey, Attempt> one : failed.entrySet()) {
            if (!isPaused(one.getKey())) {
                rest = Math.min(rest, Math.max(0, one.getValue().dueNanos() - nowNanos));
            }
        }
        return rest;
    }
}
