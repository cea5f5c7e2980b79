package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.HistoryCodec;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.cluster.catalog.store.Overlay;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Adds the changes of one commit to the history, and removes records beyond the limits. Only for the applying
/// thread.
///
/// A record enters the history when it is superseded. Until then it is stored with its entry, so current
/// revisions do not count towards the limits.
final class History {
    private final Overlay records;
    private final Summary before;
    private final HistoryLimits limits;
    private final HistoryBounds bounds;
    private long count;

    History(OrderedStore.Records stored, HistoryBounds bounds, Summary before) {
        this.records = new Overlay(stored);
        this.before = before;
        this.limits = bounds.limits();
        this.bounds = bounds;
        this.count = before.history();
    }

    /// The key where a search for the oldest superseded records starts. From the first possible key, it would
    /// also pass all removed records, which the store drops later.
    static final class Oldest {
        private Bytes key = Keys.first(Keys.SUPERSEDED);
    }

    /// Adds the steps of one commit, in their order.
    ///
    /// @param finished entries whose content before this commit is whole
    /// @return the new number of superseded records
    long write(List<EntryId> finished, List<HistoryStep> steps, OrderedStore.Batch batch) {
        for (EntryId id : finished) {
            Optional.ofNullable(latest(id)).ifPresent(latest -> put(id, latest.finished()));
        }
        steps.forEach(this::take);
        boundTotal();
        records.writeTo(batch);
        return count;
    }

    /// Removes the records of entries that were superseded up to a log index.
    ///
    /// @param erased receives each of them
    /// @return the new number of superseded records
    long erase(Map<EntryId, Long> untilIndexes, Consumer<HistoryRecord> erased, OrderedStore.Batch batch) {
        untilIndexes.forEach((id, untilIndex) -> erase(id, untilIndex, erased));
        records.writeTo(batch);
        return count;
    }

    private void erase(EntryId id, long untilIndex, Consumer<HistoryRecord> erased) {
        List<HistoryRecord> all = new ArrayList<>();
        new HistoryReader(records).addSuperseded(id, all);
        for (HistoryRecord record : all) {
            Bytes key = Keys.history(id, record.revision());
            if (record.superseded().orElseThrow().by().logIndex() <= untilIndex) {
                forget(key, required(records.get(key)));
                erased.accept(record);
            } else if (record.revision().logIndex() <= untilIndex) {
                records.put(key, HistoryCodec.withoutPath(required(records.get(key))));
            }
            if (record.what() == HistoryRecord.What.RELEASED) {
                // Without this key, a node that has yet to learn of the release would delete its file.
                records.put(Keys.released(id), Bytes.EMPTY);
            }
        }
        Bytes latest = records.get(Keys.latest(id));
        if (latest != null && HistoryCodec.latest(latest).revision().logIndex() <= untilIndex) {
            records.put(Keys.latest(id), HistoryCodec.withoutPath(latest));
        }
    }

    private void take(HistoryStep step) {
        if (step.what().isLoser()) {
            rememberLoser(step);
            return;
        }
        HistoryCodec.@Nullable Latest before = latest(step.entry());
        boolean isSameChange = before != null && before.revision().equals(step.now());
        int superseded = before == null ? 0 : before.superseded();
        if (before != null && step.before() != null && !isSameChange) {
            supersede(step.before(), before, step);
            superseded++;
        }
        if (step.what().isEnd()) {
            records.delete(Keys.latest(step.entry()));
            remember(step);
            return;
        }
        // If one change moves the entry twice, its old path is the one before the change.
        Optional<RelativePath> path = before != null && isSameChange ? before.path() : step.path();
        Provenance held = before == null ? Provenance.NONE : before.provenance();
        Optional<Revision> replaced = Optional.ofNullable(step.before()).map(Entry::revision);
        Provenance provenance =
                step.marks().map(marks -> held.next(replaced, marks)).orElse(held);
        put(step.entry(), new HistoryCodec.Latest(step.now(), step.what(), step.by(), path, superseded, provenance));
        if (superseded > limits.perEntryMax()) {
            forgetOne(step.entry(), held.isUnfinished());
        }
    }

    private void supersede(Entry entry, HistoryCodec.Latest latest, HistoryStep step) {
        HistoryRecord.Superseded end =
                new HistoryRecord.Superseded(step.now(), step.by().clockMillis());
        add(latest.record(entry, Optional.of(end)));
    }

    /// Stores a deletion under its path. Without a path, removes the entry's history instead.
    private void remember(HistoryStep step) {
        if (step.path().isEmpty()) {
            forgetEntry(step.entry());
            return;
        }
        RelativePath path = step.path().get();
        HistoryRecord.Superseded end =
                new HistoryRecord.Superseded(step.now(), step.by().clockMillis());
        add(new HistoryRecord(
                step.entry(), step.now(), step.what(), step.by(), Optional.empty(), step.path(), Optional.of(end)));
        if (step.what() == HistoryRecord.What.RELEASED) {
            records.put(Keys.released(step.entry()), Bytes.EMPTY);
        }
        list(Keys.DELETED, path, step);
    }

    private void rememberLoser(HistoryStep step) {
        RelativePath path = step.path().orElseThrow();
        if (path.toBytes().size() <= HistoryLimits.PATH_BYTES_MAX) {
            Provenance provenance =
                    Provenance.NONE.next(Optional.empty(), step.marks().orElseThrow());
            HistoryCodec.Latest latest =
                    new HistoryCodec.Latest(step.now(), step.what(), step.by(), step.path(), 0, provenance);
            supersede(Objects.requireNonNull(step.before()), latest, step);
            list(Keys.LOSER, path, step);
        }
    }

    /// Lists an entry under a path, and forgets the oldest ones there beyond the limit.
    private void list(byte kind, RelativePath path, HistoryStep step) {
        records.put(Keys.atPath(kind, path, step.now(), step.entry()), Bytes.EMPTY);
        List<Bytes> listed = new ArrayList<>();
        records.scan(Keys.firstAtPath(kind, path), Keys.afterAtPath(kind, path), (key, _) -> listed.add(key));
        for (int i = 0; i < listed.size() - limits.perPathMax(); i++) {
            forgetEntry(Keys.id(listed.get(i)));
        }
    }

    private void add(HistoryRecord line) {
        Revision by = line.superseded().orElseThrow().by();
        records.put(Keys.history(line.entry(), line.revision()), HistoryCodec.encode(line));
        records.put(Keys.superseded(by, line.entry(), line.revision()), Bytes.EMPTY);
        count++;
    }

    private void boundTotal() {
        if (!bounds.isSizedByPeak()) {
            forgetOldest(count - limits.totalMax());
            return;
        }
        ThinnedHistory older = bounds.thinned();
        long partMax = bounds.partMax(before);
        thinOut(Math.min(count - older.records() - partMax, HistoryBounds.SURPLUS_MAX));
        forgetOldest(Math.min(older.records() - partMax, HistoryBounds.SURPLUS_MAX));
    }

    /// Moves records from the newer part into the older one, and removes those of frequent saves.
    private void thinOut(long surplus) {
        for (Bytes superseded : supersededFrom(bounds.thinned().recordsEnd(), surplus)) {
            Bytes key = recordKey(superseded);
            Bytes stored = required(records.get(key));
            bounds.thinned().addRecord(superseded);
            if (new FrequentSaves(records).includes(HistoryCodec.history(key, stored))) {
                forget(key, stored);
            }
        }
    }

    private void forgetOldest(long surplus) {
        for (Bytes superseded : supersededFrom(bounds.oldest().key, surplus)) {
            Bytes key = recordKey(superseded);
            Bytes stored = required(records.get(key));
            HistoryRecord record = HistoryCodec.history(key, stored);
            if (record.what() == HistoryRecord.What.DELETED) {
                bounds.thinned().forgotDeletion(record.by().clockMillis());
            }
            forget(key, stored);
            bounds.oldest().key = superseded;
        }
    }

    private List<Bytes> supersededFrom(Bytes from, long limit) {
        if (limit <= 0) {
            return List.of();
        }
        List<Bytes> keys = new ArrayList<>();
        records.scan(from, Keys.after(Keys.SUPERSEDED), (key, _) -> keys.add(key) && keys.size() < limit);
        return keys;
    }

    private static Bytes recordKey(Bytes superseded) {
        return Keys.history(Keys.historyEntry(superseded), Keys.historyRevision(superseded));
    }

    private void forgetEntry(EntryId id) {
        List<Bytes> keys = new ArrayList<>();
        records.scan(Keys.firstHistory(id), Keys.afterHistory(id), (key, _) -> keys.add(key));
        keys.forEach(key -> forget(key, required(records.get(key))));
    }

    /// Forgets the oldest record of an entry. A slow writer's parts push out each other, not the whole versions.
    ///
    /// @param isUnfinished whether the newest superseded record is
    private void forgetOne(EntryId id, boolean isUnfinished) {
        List<Bytes> keys = new ArrayList<>();
        records.scan(
                Keys.firstHistory(id),
                Keys.afterHistory(id),
                (key, stored) -> keys.add(key)
                        && isUnfinished
                        && !HistoryCodec.history(key, stored).isUnfinished());
        Bytes key = keys.size() > limits.perEntryMax() ? keys.getFirst() : keys.getLast();
        forget(key, required(records.get(key)));
    }

    private void forget(Bytes key, Bytes stored) {
        HistoryRecord line = HistoryCodec.history(key, stored);
        records.delete(key);
        Bytes superseded = Keys.superseded(line.superseded().orElseThrow().by(), line.entry(), line.revision());
        records.delete(superseded);
        bounds.thinned().removedRecord(superseded);
        if (line.what().isEnd() || line.what().isLoser()) {
            byte kind = line.what().isLoser() ? Keys.LOSER : Keys.DELETED;
            records.delete(Keys.released(line.entry()));
            line.path().ifPresent(path -> records.delete(Keys.atPath(kind, path, line.revision(), line.entry())));
        }
        count--;
        HistoryCodec.@Nullable Latest latest = latest(line.entry());
        if (latest != null) {
            put(line.entry(), latest.withSuperseded(latest.superseded() - 1));
        }
    }

    private void put(EntryId id, HistoryCodec.Latest latest) {
        records.put(Keys.latest(id), HistoryCodec.encode(latest));
    }

    private HistoryCodec.@Nullable Latest latest(EntryId id) {
        Bytes key = Keys.latest(id);
        Bytes stored = before.isNew(id) ? records.written(key) : records.get(key);
        return stored == null ? null : HistoryCodec.latest(stored);
    }

    private static Bytes required(@Nullable Bytes stored) {
        if (stored == null) {
            throw new IllegalStateException("the catalog's history names a record that it does not hold");
        }
        return stored;
    }
}
