package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.UpToDate;
import dev.lockstep.replication.replica.core.DeferredEntries.Deferred;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One comparison of the folder index with the whole catalog. The comparison finds changes that the control loop
/// never received as commits. Such changes were committed before the node started, or arrived in a Raft snapshot.
///
/// The result is returned in pages, so the heap usage is bounded. Concurrent changes can cause false positives.
/// Any thread may call this class, but only one at a time.
public final class Differences {
    private static final int AT_ONCE = 1024;

    private final Catalog catalog;
    private final FolderIndex index;
    private final boolean isAfterPowerLoss;
    /// The catalog's applied log index when the comparison began. Later commits need no comparison, because they
    /// are added to the backlog when they are applied.
    private final long logIndex;
    /// Whether the folder index may have records without a catalog entry. There are no such records if every
    /// catalog entry has a matching index record, and the index has as many entries as the catalog.
    private boolean mayHaveSurplus;

    private EntryId lastEntry = EntryId.ROOT;
    /// The cursor over the index records; null until all catalog entries have been compared.
    private @Nullable Cursor<IndexRecord> records;

    /// One batch of differences.
    ///
    /// @param files the differing files that cannot be looked up through a catalog entry
    /// @param shadowed the index records whose name has been taken over by another file. Except after a power
    ///     loss, these are only directories whose name has become free again
    /// @param current the catalog entries of `entries` at the time of the comparison, unless they were deleted
    public record Page(
            List<Deferred> entries,
            List<Inode> files,
            List<IndexRecord> shadowed,
            Map<EntryId, Entry> current,
            boolean isLast) {
        /// Returns a copy of this page in which each entry is tagged with the ordered directory that contains
        /// it. This is a separate step because only the control loop can look up ordered directories.
        public Page in(BiFunction<EntryId, @Nullable Entry, OptionalInt> ordered) {
            return new Page(
                    entries.stream()
                            .map(entry -> entry.in(ordered.apply(entry.id(), current.get(entry.id()))))
                            .toList(),
                    files,
                    shadowed,
                    current,
                    isLast);
        }

        private int size() {
            return entries.size() + files.size() + shadowed.size();
        }
    }

    public Differences(Catalog catalog, FolderIndex index, boolean isAfterPowerLoss) {
        this.catalog = catalog;
        this.index = index;
        this.isAfterPowerLoss = isAfterPowerLoss;
        this.logIndex = catalog.appliedIndex();
        this.mayHaveSurplus = isAfterPowerLoss;
    }

    public boolean isAfterPowerLoss() {
        return isAfterPowerLoss;
    }

    /// Continues the comparison until it has found a full page of differences, or has reached the end.
    public Page next() {
        Page page = new Page(new ArrayList<>(), new ArrayList<>(), new ArrayList<>(), new HashMap<>(), false);
        while (page.size() < AT_ONCE) {
            if (records == null) {
                compareEntries(page);
            } else if (mayHaveSurplus && records.hasNext()) {
                compare(records.next(), page);
            } else {
                return new Page(page.entries(), page.files(), page.shadowed(), page.current(), true);
            }
        }
        return page;
    }

    private void compareEntries(Page page) {
        List<Entry> some = catalog.walk(view -> view.entriesAfter(lastEntry, AT_ONCE));
        Map<EntryId, IndexRecord> mains = index.mains(some.stream()
                .flatMap(entry -> Stream.of(entry.id(), entry.parent()))
                .collect(Collectors.toSet()));
        for (Entry entry : some) {
            IndexRecord record = mains.get(entry.id());
            if (record == null || !UpToDate.isRecorded(record, entry, mains::get)) {
                mayHaveSurplus = true;
                if (entry.changed().logIndex() <= logIndex) {
                    page.current().put(entry.id(), entry);
                    page.entries()
                            .add(found(
                                    entry.id(),
                                    CommitPositions.estimate(entry),
                                    DeferredEntries.Followers.of(entry, record)));
                }
            } else if (!isAfterPowerLoss
                    && record.content().isDirectory()
                    && index.storedAt(record.diskName()) == null) {
                page.shadowed().add(record);
            }
        }
        if (some.size() < AT_ONCE) {
            // Count the index records last, because files may have been written to the folder during the
            // comparison.
            long recorded = index.entries();
            mayHaveSurplus |= catalog.read(view -> view.appliedIndex() != logIndex || view.entries() != recorded);
            records = index.all();
        } else {
            lastEntry = some.getLast().id();
        }
    }

    private void compare(IndexRecord record, Page page) {
        if (isAfterPowerLoss && !record.equals(index.storedAt(record.diskName()))) {
            page.shadowed().add(record);
        }
        Entry entry = catalog.read(view -> view.entry(record.id()));
        if (entry != null && record.intent().isEmpty() && !record.isSpare()) {
            return;
        }
        if (entry == null && index.of(record.id()).contains(record)) {
            page.entries()
                    .add(found(
                            record.id(),
                            CommitPositions.deletedBy(catalog.appliedIndex()),
                            DeferredEntries.Followers.NONE));
        } else {
            page.files().add(record.inode());
        }
    }

    private static Deferred found(EntryId id, Revision position, DeferredEntries.Followers followers) {
        return new Deferred(
                new DeferredEntries.Position(position, id),
                Optional.empty(),
                followers,
                OptionalInt.empty(),
                Optional.empty());
    }
}
