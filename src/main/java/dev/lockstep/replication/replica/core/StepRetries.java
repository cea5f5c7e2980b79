package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.space.LackOfRoom;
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

/// Retries failed steps with backoff: each after a growing delay, or as soon as the cause is gone. A step is
/// identified by its entry or inode. Owned by the control loop.
public final class StepRetries {
    private static final long FIRST_NANOS = 2_000_000;
    private static final int DOUBLINGS_MAX = 10;
    /// Many causes end sooner by themselves: a program closes the file that it has saved.
    private static final long REFUSED_AFTER_NANOS = 500_000_000;

    /// @param problem for people, if they can solve it
    private record Attempt(int count, long dueNanos, Optional<Problem> problem) {}

    private final Map<RetryKey, Attempt> failed = new HashMap<>();
    /// The time of the first problem of each step. Newer revisions of the entry do not change it.
    private final Map<RetryKey, Long> explainedNanos = new HashMap<>();
    /// Since when the content of a step could not be fetched.
    private final Map<RetryKey, Long> unfetchedNanos = new HashMap<>();
    /// In this plan; and in this one or the last.
    private final Set<RetryKey> held = new HashSet<>();

    private final Set<RetryKey> wereHeld = new HashSet<>();
    /// Steps that are not planned until their content has been fetched.
    private final Set<RetryKey> paused = new HashSet<>();

    private final LongSupplier clock;
    private long planNanos;

    public StepRetries(LongSupplier clock) {
        this.clock = clock;
    }

    /// Starts a plan, which may try every step that is due now.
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

    /// The problem of a step that nobody needs to wait for: it has failed for a while, and may fail for ever.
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

    /// Why a step that has failed is not done yet, as far as its problem says.
    public HoldReason obstacle(RetryKey key) {
        Attempt attempt = failed.get(key);
        if (attempt != null
                && attempt.problem()
                        .filter(one -> LackOfRoom.isNamedBy(one.reason()))
                        .isPresent()) {
            return HoldReason.NO_SPACE;
        }
        return isHopeless(key) ? HoldReason.UNWRITABLE : HoldReason.FETCHING;
    }

    /// A step that has failed is due only when its fetch ends.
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

    /// Whether the step may fail for ever, so that later files do not wait for it.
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

    /// Forgets the steps that were due but not tried: they are not planned any more.
    public void dropUntried() {
        wereHeld.retainAll(held);
        held.clear();
        failed.entrySet().removeIf(one -> one.getValue().dueNanos() - planNanos <= 0 && !isPaused(one.getKey()));
        explainedNanos.keySet().retainAll(failed.keySet());
        unfetchedNanos.keySet().retainAll(failed.keySet());
    }

    /// The step waits for another one. It is not forgotten after this plan, and asks for no plan.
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

    /// The next attempt is made at once, because the step may be another one now.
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

    /// Nanoseconds until the next attempt, [Long#MAX_VALUE] if there is none.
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
