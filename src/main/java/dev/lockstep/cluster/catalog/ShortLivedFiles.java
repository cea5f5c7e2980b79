package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.List;

/// Recognizes temporary files, whose records are the first to be evicted from a full history or journal. A file is
/// short-lived if it was deleted soon after its creation, and no other file was deleted at its path. The second
/// condition excludes a document that an application saves by replacing it.
///
/// The times are those in the log, so all nodes decide alike.
public final class ShortLivedFiles {
    private static final long LIFETIME_MILLIS_MAX = 10 * 60_000;

    private final OrderedStore.Records records;

    ShortLivedFiles(OrderedStore.Records records) {
        this.records = records;
    }

    public static ShortLivedFiles of(Catalog.View view) {
        return new ShortLivedFiles(view.records());
    }

    /// Estimates from the history at which log index the creation of the newest entries began. Returns 0 if the
    /// catalog has not had more entries than that.
    public static long indexOfNewestEntries(Catalog.View view, int count) {
        long first = view.summary().nextId().value() - count;
        return first <= 1
                ? 0
                : new HistoryReader(view.records())
                        .oldestFrom(new EntryId(first))
                        .map(record -> record.revision().logIndex())
                        .orElse(view.appliedIndex());
    }

    boolean includes(EntryId id) {
        return records.get(Keys.entry(id)) == null && includes(new HistoryReader(records).oldVersions(id));
    }

    /// @param history all superseded records of one entry, oldest first
    public boolean includes(List<HistoryRecord> history) {
        if (history.isEmpty() || !history.getLast().isDeletion()) {
            return false;
        }
        HistoryRecord first = history.getFirst();
        HistoryRecord end = history.getLast();
        return first.what() == HistoryRecord.What.CREATED
                && first.by().clockMillis() != 0
                && Math.abs(end.by().clockMillis() - first.by().clockMillis()) < LIFETIME_MILLIS_MAX
                && isOnlyDeletionAt(end.path().orElseThrow());
    }

    private boolean isOnlyDeletionAt(RelativePath path) {
        int[] count = {0};
        records.scan(
                Keys.firstAtPath(Keys.DELETED, path), Keys.afterAtPath(Keys.DELETED, path), (_, _) -> ++count[0] < 2);
        return count[0] == 1;
    }
}
