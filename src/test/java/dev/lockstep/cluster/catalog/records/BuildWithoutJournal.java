package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.store.OrderedStore;

/// A build without a `Journal`. It writes the summary as it knows it, adds no lines, and keeps those that are there.
public final class BuildWithoutJournal {
    private BuildWithoutJournal() {}

    /// What turns a store into one whose last log indexes such a build has applied.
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
