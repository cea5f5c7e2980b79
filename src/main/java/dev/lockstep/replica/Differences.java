package dev.lockstep.replica;

import dev.lockstep.catalog.Catalog;
import dev.lockstep.index.FolderIndex;
import dev.lockstep.index.IndexRecord;
import dev.lockstep.index.Inode;
import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.reconcile.Reconciler.DirtySet;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Compares the folder index with the whole catalog, to find commits from before this run or from a snapshot.
/// Thread-safe.
final class Differences {
    private static final int AT_ONCE = 1024;

    private Differences() {}

    /// Concurrent changes can cause missing and superfluous results.
    static DirtySet between(Catalog catalog, FolderIndex index) {
        DirtySet dirty = new DirtySet();
        catalog.walk(view -> {
            long records = index.entries();
            List<Entry> some = new ArrayList<>();
            view.forEachEntry(entry -> {
                some.add(entry);
                if (some.size() == AT_ONCE) {
                    compare(some, index, dirty);
                }
            });
            compare(some, index, dirty);
            // If each entry has its record, and the numbers are equal, no record is surplus.
            if (!dirty.entries().isEmpty() || records != view.entries()) {
                index.forEach(record -> {
                    if (record.intent().isPresent() || record.isSpare() || view.entry(record.id()) == null) {
                        dirty.files().add(record.inode());
                    }
                });
            }
            return true;
        });
        return dirty;
    }

    private static void compare(List<Entry> some, FolderIndex index, DirtySet dirty) {
        Map<EntryId, IndexRecord> records = index.mains(some.stream()
                .flatMap(entry -> Stream.of(entry.id(), entry.parent()))
                .collect(Collectors.toSet()));
        some.stream()
                .filter(entry -> !isRecorded(entry, records))
                .map(Entry::id)
                .forEach(dirty.entries()::add);
        some.clear();
    }

    private static boolean isRecorded(Entry entry, Map<EntryId, IndexRecord> records) {
        IndexRecord record = records.get(entry.id());
        IndexRecord parent = records.get(entry.parent());
        Inode directory = entry.parent().equals(EntryId.ROOT) ? Inode.ROOT : parent == null ? null : parent.inode();
        return record != null
                && record.intent().isEmpty()
                && record.revision().equals(entry.revision())
                && record.content().equals(entry.content())
                && record.attributes().equals(entry.attributes())
                && record.diskName().name().equals(entry.name())
                && record.diskName().directory().equals(directory);
    }
}
