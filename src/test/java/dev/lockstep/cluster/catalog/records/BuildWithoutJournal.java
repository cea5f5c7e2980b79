package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.store.OrderedStore;

/// Simulates an older version of Lockstep that has no `Journal`. Such a version omits the journal fields from the
/// summary, adds no journal records, and leaves the existing records alone.
public final class BuildWithoutJournal {
    private BuildWithoutJournal() {}

    /// Returns a batch that makes the catalog look as if the older version had applied the last `indexes` log
    /// entries.
    public static OrderedStore.Batch changes(OrderedStore.Records records, int indexes) {
        OrderedStore.Batch changes = new OrderedStore.Batch();
        Bytes stored = records.get(Keys.SUMMARY);
        if (stored == null) {
            return changes;
        }
        Wire.Summary summary = Messages.decode(Wire.Summary.parser(), stored);
        long before = Math.max(0, summary.getAppliedIndex() - indexes);
        records.scan(Keys.journal(before + 1, 0), Keys.after(Keys.JOURNAL), (key, _) -> {
            changes.delete(key);
            return true;
        });
        return changes.put(
                Keys.SUMMARY,
                Messages.encode(summary.toBuilder()
                        .clearJournalSince()
                        .clearJournalLines()
                        .build()));
    }
}
