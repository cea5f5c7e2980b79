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

/// Schedules the retries of failed steps. A step is retried with exponential backoff, or as soon as the cause of
/// its failure has disappeared. A [RetryKey] identifies the step. Only the control loop uses this class.
public final class StepRetries {
    private static final long FIRST_NANOS = 2_000_000;
    private static final int DOUBLINGS_MAX = 10;
    /// How long a problem must last before it counts as a refusal. Many problems end sooner without help, for
    /// example when a program closes the file that it has saved.
    private static final long REFUSED_AFTER_NANOS = 500_000_000;

    /// @param problem the explanation for the user, if the user can fix the cause
    private record Attempt(int count, long dueNanos, Optional<Problem> problem) {}

    private final Map<RetryKey, Attempt> failed = new HashMap<>();
    /// The time at which each step first had a problem. A newer revision of the entry does not reset this time.
    private final Map<RetryKey, Long> explainedNanos = new HashMap<>();
    /// For each step, the time at which a fetch of its content first failed.
    private final Map<RetryKey, Long> unfetchedNanos = new HashMap<>();
    /// The steps that are held in the current plan. `wereHeld` also includes those of the previous plan.
    private final Set<RetryKey> held = new HashSet<>();

    private final Set<RetryKey> wereHeld = new HashSet<>();
    /// Steps that are not planned until their content has been fetched.
    private final Set<RetryKey> paused = new HashSet<>();

    private final LongSupplier clock;
    private long planNanos;

    public StepRetries(LongSupplier clock) {
        this.clock = clock;
    }

    /// Marks the start of a plan. The plan may try every step whose retry is due at this time.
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

    /// Returns the problem of a step that has kept failing for a while and may fail indefinitely. Callers that
    /// wait for commits to be placed can skip such a step.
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

    /// Returns the reason why a failed step is still pending, derived from its recorded problem.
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

    /// Suspends the retries of a failed step until the fetch of its content has ended.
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

    /// Returns whether the step may fail indefinitely, in which case later files do not wait for it.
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

    /// Forgets the steps that were due but were not tried, because the plan no longer contains them.
    public void dropUntried() {
        wereHeld.retainAll(held);
        held.clear();
        failed.entrySet().removeIf(one -> one.getValue().dueNanos() - planNanos <= 0 && !isPaused(one.getKey()));
        explainedNanos.keySet().retainAll(failed.keySet());
        unfetchedNanos.keySet().retainAll(failed.keySet());
    }

    /// Notes that a step is waiting for another step. The step still counts as waiting after this plan, but it
    /// does not request a new plan.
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

    /// Resets the backoff, so that the next attempt is made immediately. A new commit may have changed the step.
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
