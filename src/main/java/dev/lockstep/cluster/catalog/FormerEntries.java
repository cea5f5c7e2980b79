package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Answers whether the stored history lists former entries at a path. Most deleted paths have none, and the paths
/// of a commit are mostly in a few directories. So one search also tells how far the range without keys reaches in
/// the directory. An instance is valid until the stored records change.
final class FormerEntries {
    private final OrderedStore.Records stored;

    /// The start of each range that is known to have no keys, and its exclusive end.
    private final NavigableMap<Bytes, Bytes> gaps = new TreeMap<>();

    FormerEntries(OrderedStore.Records stored) {
        this.stored = stored;
    }

    /// @param first the start of the range of the path's keys
    /// @param end the exclusive end of that range
    boolean mayExist(Bytes first, Bytes end) {
        Map.Entry<Bytes, Bytes> gap = gaps.floorEntry(first);
        if (gap != null && gap.getValue().compareTo(end) >= 0) {
            return false;
        }
        Bytes[] next = {Keys.afterDirectoryOf(first)};
        stored.scan(first, next[0], (key, _) -> {
            next[0] = key;
            return false;
        });
        gaps.put(first, next[0]);
        return next[0].compareTo(end) < 0;
    }
}
