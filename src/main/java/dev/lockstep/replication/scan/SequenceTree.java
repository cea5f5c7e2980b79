package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Sequence numbers that are attached to paths. Finds the lowest number at, above or below a path in a time that
/// depends on the depth of the path, not on the number of paths. Not thread-safe.
final class SequenceTree {
    private static final long NONE = Long.MAX_VALUE;

    private final Map<RelativePath, Numbers> at = new HashMap<>();
    /// For each directory, the result of [#atOrBelow] for each of its children.
    private final Map<RelativePath, Numbers> below = new HashMap<>();

    /// A sorted multiset.
    private record Numbers(NavigableMap<Long, Integer> counts) {}

    void add(RelativePath path, long sequence) {
        update(path, NONE, sequence);
    }

    void remove(RelativePath path, long sequence) {
        update(path, sequence, NONE);
    }

    boolean isEmpty() {
        return at.isEmpty();
    }

    /// Returns the number of paths for which this tree stores numbers, including their ancestors.
    int size() {
        return at.size() + below.size();
    }

    /// Returns the lowest number of the path, its ancestors and its descendants, or [Long#MAX_VALUE] if they have none.
    long lowest(RelativePath path) {
        long lowest = atOrBelow(path);
        for (RelativePath above = path; !above.isRoot() && !isEmpty(); above = above.parent()) {
            lowest = Math.min(lowest, first(at.get(above.parent())));
        }
        return lowest;
    }

    private void update(RelativePath path, long removed, long added) {
        long before = atOrBelow(path);
        replace(at, path, removed, added);
        for (RelativePath child = path; !child.isRoot() && atOrBelow(child) != before; child = child.parent()) {
            long parentBefore = atOrBelow(child.parent());
            replace(below, child.parent(), before, atOrBelow(child));
            before = parentBefore;
        }
    }

    private long atOrBelow(RelativePath path) {
        return Math.min(first(at.get(path)), first(below.get(path)));
    }

    private static long first(@Nullable Numbers numbers) {
        return numbers == null ? NONE : numbers.counts().firstKey();
    }

    private static void replace(Map<RelativePath, Numbers> all, RelativePath path, long removed, long added) {
        NavigableMap<Long, Integer> counts =
                all.computeIfAbsent(path, _ -> new Numbers(new TreeMap<>())).counts();
        counts.computeIfPresent(removed, (_, count) -> count == 1 ? null : count - 1);
        if (added != NONE) {
            counts.merge(added, 1, Integer::sum);
        }
        if (counts.isEmpty()) {
            all.remove(path);
        }
    }
}
