package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.HistoryCodec;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.JournalLine;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.store.OrderedStore;

/// Recognizes the intermediate versions of frequently saved files. A version is intermediate if there are several
/// newer versions of the same entry or at the same path. The last version of a deleted or overwritten file is
/// never intermediate.
final class FrequentSaves {
    /// The number of newer versions that make a version intermediate. A single save can create three versions,
    /// because an application may truncate the file, write it and rename it.
    private static final int NEWER_MIN = 4;

    private final OrderedStore.Records records;

    FrequentSaves(OrderedStore.Records records) {
        this.records = records;
    }

    boolean includes(HistoryRecord record) {
        return record.isLoser()
                ? countAt(Keys.LOSER, record.path().orElseThrow(), record.revision()) > NEWER_MIN
                : isOftenChanged(
                                record.entry(),
                                record.superseded().orElseThrow().by(),
                                record.isUnfinished())
                        || isOftenReplaced(record.entry());
    }

    /// Returns whether a journal record belongs to an intermediate version. Records that create, move or delete a
    /// file are needed to reconstruct an earlier tree. Such records count as intermediate only if the file was
    /// deleted, and several newer files at its path were deleted too.
    boolean includes(JournalLine line) {
        Entry entry = line.entry();
        if (line.what().isLoser()) {
            return true;
        }
        if (line.what() == JournalLine.What.ATTRIBUTES) {
            Bytes live = records.get(Keys.entry(entry.id()));
            return live == null || RecordCodec.entry(live).changed().logIndex() > line.logIndex();
        }
        Entry before = line.before().orElse(entry);
        boolean isEdit =
                line.what() == JournalLine.What.EDITED && CatalogName.of(before).equals(CatalogName.of(entry));
        return (isEdit && isOftenChanged(entry.id(), new Revision(line.logIndex(), 0), mayBeUnfinished(before)))
                || (!entry.content().isDirectory() && isOftenReplaced(entry.id()));
    }

    private boolean mayBeUnfinished(Entry version) {
        Bytes key = Keys.history(version.id(), version.revision());
        Bytes stored = records.get(key);
        return stored == null || HistoryCodec.history(key, stored).isUnfinished();
    }

    /// @param countsUnfinished whether partly written versions count as newer versions. Pass false if the version
    ///     being checked is complete. Otherwise, a few partly written versions could evict the complete version
    ///     from the history
    private boolean isOftenChanged(EntryId id, Revision since, boolean countsUnfinished) {
        int[] newer = {records.get(Keys.latest(id)) == null ? 0 : 1};
        records.scan(Keys.history(id, since), Keys.afterHistory(id), (key, stored) -> {
            HistoryRecord record = HistoryCodec.history(key, stored);
            newer[0] += record.state().isPresent() && (countsUnfinished || !record.isUnfinished()) ? 1 : 0;
            return newer[0] < NEWER_MIN;
        });
        return newer[0] >= NEWER_MIN;
    }

    /// Returns whether a file was deleted, and several newer files at the same path were deleted too. Also
    /// returns true if the history records of the deleted file have already been evicted.
    boolean isOftenReplaced(EntryId id) {
        return records.get(Keys.entry(id)) == null
                && records.get(Keys.latest(id)) == null
                && new HistoryReader(records)
                        .end(id)
                        .map(end -> countAt(Keys.DELETED, end.path().orElseThrow(), end.revision()) > NEWER_MIN)
                        .orElse(true);
    }

    /// Returns whether [#isOftenReplaced(EntryId)] may be true for files that were deleted at this path.
    boolean isOftenReplaced(RelativePath path) {
        return countAt(Keys.DELETED, path, Revision.NONE) >= NEWER_MIN;
    }

    /// Counts the index keys of the given `kind` ([Keys#DELETED] or [Keys#LOSER]) for a path, starting at the
    /// revision `since`. Stops once the count exceeds [#NEWER_MIN].
    private int countAt(byte kind, RelativePath path, Revision since) {
        int[] count = {0};
        records.scan(
                Keys.atPath(kind, path, since, EntryId.ROOT),
                Keys.afterAtPath(kind, path),
                (_, _) -> ++count[0] <= NEWER_MIN);
        return count[0];
    }
}
