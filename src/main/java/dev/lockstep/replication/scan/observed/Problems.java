package dev.lockstep.replication.scan.observed;

import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import java.util.List;
import java.util.TreeMap;

/// The paths that need a user's attention, each with a reason. At most [#KEPT_MAX] paths are kept. Thread-safe.
public final class Problems {
    static final int KEPT_MAX = 1000;

    private final TreeMap<RelativePath, String> reasons = new TreeMap<>();

    public synchronized void put(RelativePath path, String reason) {
        if (reasons.size() < KEPT_MAX || reasons.containsKey(path)) {
            reasons.put(path, reason);
        }
    }

    public synchronized void clear(RelativePath path) {
        if (!reasons.isEmpty()) {
            reasons.remove(path);
        }
    }

    public synchronized List<Problem> some(int limit) {
        return reasons.entrySet().stream()
                .limit(limit)
                .map(one -> new Problem(one.getKey(), one.getValue()))
                .toList();
    }
}
