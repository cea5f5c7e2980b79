package dev.lockstep.replication.order;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Detects changes that no reconciliation plan will ever process, so that later changes do not wait for them
/// indefinitely.
public final class UnplannedChanges<K> {
    /// A change is considered stuck if reconciliation has produced no step for it for this long. The timeout is
    /// needed because in a busy folder there is always another plan that might help.
    private static final long UNPLANNED_NANOS_MAX = 10_000_000_000L;

    private Map<K, Long> sinceNanos = Map.of();
    private Set<K> stuck = Set.of();

    /// Returns the reason to report for a change that has no step in the reconciliation plan.
    public HoldReason reason(K subject) {
        return stuck.contains(subject) ? HoldReason.STUCK : HoldReason.NOT_PLANNED;
    }

    /// Updates the set of stuck changes after the ordering rules were evaluated.
    ///
    /// @param unplanned the changes that are held back only because the reconciliation plan lacks a step, either
    ///     for the change itself or for an earlier change
    /// @param isComplete whether the plan was based on a complete scan
    /// @param isFinal whether the next plan will be the same unless a new event or commit arrives
    /// @return whether another change has become stuck
    public boolean update(Set<K> unplanned, boolean isComplete, boolean isFinal, long nowNanos) {
        Map<K, Long> since = new HashMap<>();
        Set<K> now = new HashSet<>();
        for (K subject : unplanned) {
            since.put(subject, isComplete ? sinceNanos.getOrDefault(subject, nowNanos) : nowNanos);
            if (isFinal
                    || stuck.contains(subject)
                    || nowNanos - since.getOrDefault(subject, nowNanos) >= UNPLANNED_NANOS_MAX) {
                now.add(subject);
            }
        }
        boolean isMore = !stuck.containsAll(now);
        sinceNanos = since;
        stuck = now;
        return isMore;
    }
}
