package dev.lockstep.replication.order;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/// Finds the changes for which no plan will have a step, so that later changes do not wait for them indefinitely.
public final class UnplannedChanges<K> {
    /// In a busy folder no plan is the last one, so time decides, too.
    private static final long UNPLANNED_NANOS_MAX = 10_000_000_000L;

    private Map<K, Long> sinceNanos = Map.of();
    private Set<K> stuck = Set.of();

    /// The obstacle of a change that is not in the plan.
    public HoldReason reason(K subject) {
        return stuck.contains(subject) ? HoldReason.STUCK : HoldReason.NOT_PLANNED;
    }

    /// Takes the result of a pass.
    ///
    /// @param unplanned  the changes that waited for nothing but a step, or for others that did
    /// @param isComplete whether the plan was made from a complete scan
    /// @param isFinal    whether the next plan will be the same, unless something happens
    /// @return whether more changes are stuck than before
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
