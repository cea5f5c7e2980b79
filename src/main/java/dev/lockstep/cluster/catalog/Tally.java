package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.RecordCodec;
import dev.lockstep.cluster.catalog.store.OrderedStore;

/// Keeps the count, total size and digest of all entries up to date while entries are added or removed.
final class Tally {
    private final TreeDigest digest;
    private long entries;
    private long conflictCopies;
    private long fileBytes;

    Tally(Summary before) {
        digest = new TreeDigest(before.digest());
        entries = before.entries();
        conflictCopies = before.conflictCopies();
        fileBytes = before.fileBytes();
    }

    void enters(Entry entry) {
        digest.add(entry);
        entries++;
        conflictCopies += entry.isConflictCopy() ? 1 : 0;
        fileBytes += entry.content().fileBytes();
    }

    void leaves(Entry entry) {
        digest.remove(entry);
        entries--;
        conflictCopies -= entry.isConflictCopy() ? 1 : 0;
        fileBytes -= entry.content().fileBytes();
    }

    /// Computes the total size of all files by reading every entry of the catalog.
    static long fileBytes(OrderedStore.Records records) {
        long[] sum = {0};
        records.forEach(
                Keys.ENTRY,
                (_, value) -> sum[0] += RecordCodec.entry(value).content().fileBytes());
        return sum[0];
    }

    /// @param history the number of history records, not counting those of current file versions
    Summary summary(long appliedIndex, EntryId nextId, long history, Journal.Extent journal) {
        return new Summary(
                appliedIndex, nextId, entries, conflictCopies, digest.toDigest(), history, fileBytes, journal);
    }
}
