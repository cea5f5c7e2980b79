package dev.lockstep.replication.replica.recovery;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.FirstInOrder;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/// The revisions that were committed or superseded since the last checkpoint (sync point). They help to identify
/// files whose index records were lost in a power loss.
///
/// @param byMtime the revisions by their modification time in nanoseconds
/// @param byOldPath the entries that were moved, by their path before the move. Several entries may have left the
///     same path, for example when a log file was rotated twice
record RecentRevisions(Map<Long, HistoryRecord> byMtime, Map<RelativePath, Set<EntryId>> byOldPath) {
    /// The maximum number of revisions to collect. The limit applies separately to current and to superseded
    /// revisions. It is safe because only the first revisions after the last checkpoint can have reached the
    /// folder before the power loss. The node may have received any number of later revisions since it restarted.
    static final int COUNT_MAX = 20_000;

    /// Collects the revisions after `syncedIndex`. This reads the whole catalog.
    static RecentRevisions since(Catalog catalog, long syncedIndex) {
        RecentRevisions found = new RecentRevisions(new HashMap<>(), new HashMap<>());
        return catalog.walk(view -> {
            view.supersededSince(syncedIndex, COUNT_MAX).forEach(revision -> found.add(revision, syncedIndex));
            FirstInOrder<Entry> changed = new FirstInOrder<>(Comparator.comparing(Entry::changed), COUNT_MAX);
            view.forEachEntry(entry -> {
                if (entry.content() instanceof Content.File && entry.changed().logIndex() > syncedIndex) {
                    changed.add(entry);
                }
            });
            changed.toList()
                    .forEach(entry -> view.latest(entry).ifPresent(revision -> found.add(revision, syncedIndex)));
            return found;
        });
    }

    /// Returns the entries that were moved away from the path.
    Set<EntryId> movedFrom(RelativePath path) {
        return byOldPath.getOrDefault(path, Set.of());
    }

    private void add(HistoryRecord revision, long syncedIndex) {
        revision.state().ifPresent(state -> byMtime.put(state.attributes().mtimeNanos(), revision));
        if (revision.what() == HistoryRecord.What.MOVED && revision.revision().logIndex() > syncedIndex) {
            revision.path()
                    .ifPresent(old -> byOldPath
                            .computeIfAbsent(old, _ -> new LinkedHashSet<>())
                            .add(revision.entry()));
        }
    }
}
