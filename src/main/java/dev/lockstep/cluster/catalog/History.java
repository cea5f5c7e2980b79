package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.catalog.records.HistoryCodec;
import dev.lockstep.cluster.catalog.records.HistoryLimits;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.records.Provenance;
import dev.lockstep.cluster.catalog.records.ShortenedPath;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.cluster.catalog.store.Overlay;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Adds the changes of one commit to the history, and removes the records that exceed the limits. Only the thread
/// that applies commits may use this class.
///
/// The record of a revision enters the history only when a later change supersedes the revision. Current
/// revisions therefore do not count towards the limits.
final class History {
    private final Overlay records;
    private final Summary before;
    private final HistoryLimits limits;
    private final HistoryBounds bounds;
    private final ImageThinning images;
    private final FormerEntries former;

    /// The first key of each path at which this commit has listed an entry.
    private final Set<Bytes> listedPaths = new HashSet<>();

    private long count;

    History(OrderedStore.Records stored, HistoryBounds bounds, Summary before) {
        this.records = new Overlay(stored);
        this.former = new FormerEntries(stored);
        this.before = before;
        this.limits = bounds.limits();
        this.bounds = bounds;
        this.images = new ImageThinning(records);
        this.count = before.history();
    }

    /// Remembers where to start the next search for the oldest history records. A search from the first key would
    /// be slow, because RocksDB has to skip every deleted record that it has not compacted yet.
    static final class Oldest {
        private Bytes key = Keys.first(Keys.SUPERSEDED);

        /// Returns the log index at which the oldest record was superseded, or `Long.MAX_VALUE` if there is none.
        long logIndex(OrderedStore.Records stored) {
            List<Bytes> first = new ArrayList<>();
            stored.scan(key, Keys.after(Keys.SUPERSEDED), (found, _) -> !first.add(found));
            if (first.isEmpty()) {
                return Long.MAX_VALUE;
            }
            key = first.getFirst();
            return Keys.supersededIndex(key);
        }
    }

    /// Adds the file changes of one commit to the history, in order.
    ///
    /// @param finished the entries whose previous content was flagged as partly written, and has turned out to be
    ///     complete
    /// @param format the result of [Draft#format]
    /// @return the new number of history records, not counting those of current file versions
    long write(List<EntryId> finished, List<HistoryStep> steps, int format, OrderedStore.Batch batch) {
        for (EntryId id : finished) {
            Optional.ofNullable(latest(id)).ifPresent(latest -> put(id, latest.finished()));
        }
        steps.forEach(step -> take(step, format));
        boundTotal(format);
        records.writeTo(batch);
        return count;
    }

    /// Erases old history records of the given entries.
    ///
    /// @param untilIndexes a log index for each entry. The versions that were replaced or deleted up to that
    ///     index are erased
    /// @param erased receives each erased record
    /// @return the new number of history records, not counting those of current file versions
    long erase(Map<EntryId, Long> untilIndexes, Consumer<HistoryRecord> erased, OrderedStore.Batch batch) {
        untilIndexes.forEach((id, untilIndex) -> erase(id, untilIndex, erased));
        records.writeTo(batch);
        return count;
    }

    private void erase(EntryId id, long untilIndex, Consumer<HistoryRecord> erased) {
        for (HistoryRecord record : new HistoryReader(records).oldVersions(id)) {
            Bytes key = Keys.history(id, record.revision());
            if (record.superseded().orElseThrow().by().logIndex() <= untilIndex) {
                forget(key, required(records.get(key)));
                erased.accept(record);
            } else if (record.revision().logIndex() <= untilIndex) {
                records.put(key, HistoryCodec.withoutPath(required(records.get(key))));
            }
            if (record.what() == HistoryRecord.What.RELEASED) {
                // The file left the catalog because of an ignore rule, and this key records that fact.
                // Without the key, a lagging node would assume a deletion, and would delete the file from its
                // folder.
                records.put(Keys.released(id), Bytes.EMPTY);
            }
        }
        Bytes latest = records.get(Keys.latest(id));
        if (latest != null && HistoryCodec.latest(latest).revision().logIndex() <= untilIndex) {
            records.put(Keys.latest(id), HistoryCodec.withoutPath(latest));
        }
    }

    private void take(HistoryStep step, int format) {
        if (step.what().isLoser()) {
            rememberLoser(step, format);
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
            if (before != null && before.provenance().isDatabase()) {
                images.end(step.entry());
            }
            remember(step);
            return;
        }
        // If one change moves an entry twice, record the path that the entry had before the first move.
        Optional<RelativePath> path = before != null && isSameChange ? before.path() : step.path();
        Provenance held = before == null ? Provenance.NONE : before.provenance();
        Optional<Revision> replaced = Optional.ofNullable(step.before()).map(Entry::revision);
        Provenance written =
                step.marks().map(marks -> held.next(replaced, marks)).orElse(held);
        Provenance provenance =
                step.what() == HistoryRecord.What.CONFLICT_COPY ? written.basedOn(step.base()) : written;
        put(step.entry(), new HistoryCodec.Latest(step.now(), step.what(), step.by(), path, superseded, provenance));
        boolean sparesMarks = provenance.isDatabase() && format >= CommandCodec.NAMED_IMAGES;
        if (superseded > limits.perEntryMax() && sparesMarks) {
            Bytes key = images.displaced(step.entry(), limits.perEntryMax() / 2);
            forget(key, required(records.get(key)));
            bounds.noteThinnedImage();
        } else if (superseded > limits.perEntryMax()) {
            forgetOne(step.entry(), held.isUnfinished());
        }
        if (provenance.isDatabase()) {
            images.thin(step.entry(), step.by().clockMillis(), format, this::forgetImage);
        } else if (held.isDatabase()) {
            images.end(step.entry());
        }
    }

    private void forgetImage(HistoryRecord image) {
        Bytes key = Keys.history(image.entry(), image.revision());
        forget(key, required(records.get(key)));
        bounds.noteThinnedImage();
    }

    private void supersede(Entry entry, HistoryCodec.Latest latest, HistoryStep step) {
        HistoryRecord.Superseded end =
                new HistoryRecord.Superseded(step.now(), step.by().clockMillis());
        add(latest.record(entry, Optional.of(end)));
    }

    /// Records that an entry was removed from the catalog, and indexes the record by the last path of the entry.
    /// If that path is too long for log format 7, the whole history of the entry is removed instead.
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

    private void rememberLoser(HistoryStep step, int format) {
        RelativePath whole = step.path().orElseThrow();
        RelativePath path = format >= CommandCodec.SHORTENED_PATHS ? ShortenedPath.of(whole) : whole;
        if (path.toBytes().size() <= HistoryLimits.PATH_BYTES_MAX) {
            Provenance provenance =
                    Provenance.NONE.next(Optional.empty(), step.marks().orElseThrow());
            HistoryCodec.Latest latest =
                    new HistoryCodec.Latest(step.now(), step.what(), step.by(), Optional.of(path), 0, provenance);
            supersede(Objects.requireNonNull(step.before()), latest, step);
            list(Keys.LOSER, path, step);
        }
    }

    /// Records that an entry was formerly at `path`. Only a limited number of former entries is remembered for
    /// each path. Beyond that limit, the history of the oldest such entries is removed.
    private void list(byte kind, RelativePath path, HistoryStep step) {
        records.put(Keys.atPath(kind, path, step.now(), step.entry()), Bytes.EMPTY);
        Bytes first = Keys.firstAtPath(kind, path);
        Bytes end = Keys.afterAtPath(kind, path);
        if (listedPaths.add(first) && limits.perPathMax() > 0 && !former.mayExist(first, end)) {
            return;
        }
        List<Bytes> listed = new ArrayList<>();
        records.scan(first, end, (key, _) -> listed.add(key));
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

    private void boundTotal(int format) {
        if (!bounds.isSizedByPeak()) {
            forgetOldest(count - limits.totalMax(), format);
            return;
        }
        ThinnedHistory older = bounds.thinned();
        long partMax = bounds.partMax(before);
        thinOut(Math.min(count - older.records() - partMax, HistoryBounds.SURPLUS_MAX));
        if (format < CommandCodec.SHORT_LIVED_FILES || forgetShortLived(partMax)) {
            forgetOldest(Math.min(older.records() - partMax, HistoryBounds.SURPLUS_MAX), format);
        }
    }

    /// Removes the records of [ShortLivedFiles] while the older part exceeds its limit.
    ///
    /// @return whether the older part has no more such records
    private boolean forgetShortLived(long partMax) {
        ThinnedHistory older = bounds.thinned();
        for (int examined = 0; examined < HistoryBounds.EXAMINED_MAX && older.records() > partMax; examined++) {
            List<Bytes> next = supersededFrom(older.unexaminedRecords(), 1);
            if (next.isEmpty() || next.getFirst().compareTo(older.recordsEnd()) >= 0) {
                return true;
            }
            older.examinedRecord(next.getFirst());
            Bytes key = recordKey(next.getFirst());
            HistoryRecord record = HistoryCodec.history(key, required(records.get(key)));
            if (record.isDeletion()) {
                List<HistoryRecord> all = new HistoryReader(records).oldVersions(record.entry());
                if (new ShortLivedFiles(records).includes(all)) {
                    noteForgotten(record, CommandCodec.SHORT_LIVED_FILES);
                    forgetEntry(record.entry());
                }
            }
        }
        return false;
    }

    /// From log format 8 on, deletions are not evicted in their order, so the latest time is kept.
    private void noteForgotten(HistoryRecord deletion, int format) {
        ThinnedHistory older = bounds.thinned();
        long millis = deletion.by().clockMillis();
        older.forgotDeletion(
                format < CommandCodec.SHORT_LIVED_FILES ? millis : Math.max(millis, older.forgottenMillis()));
    }

    /// Moves up to `surplus` records from the newer part of the history to the older part (see [HistoryBounds]).
    /// Records of intermediate versions of frequently saved files are discarded instead.
    private void thinOut(long surplus) {
        for (Bytes superseded : supersededFrom(bounds.thinned().recordsEnd(), surplus)) {
            Bytes key = recordKey(superseded);
            Bytes stored = required(records.get(key));
            bounds.thinned().addRecord(superseded);
            HistoryRecord record = HistoryCodec.history(key, stored);
            if (new FrequentSaves(records).includes(record) && !isMarkedImage(record)) {
                forget(key, stored);
            }
        }
    }

    /// A version that was restored is not labeled as an image, so the current version is checked too.
    private boolean isMarkedImage(HistoryRecord record) {
        HistoryCodec.@Nullable Latest latest = latest(record.entry());
        return (record.isDatabase() || (latest != null && latest.provenance().isDatabase()))
                && new MarkTable(records).names(record);
    }

    private void forgetOldest(long surplus, int format) {
        for (Bytes superseded : supersededFrom(bounds.oldest().key, surplus)) {
            Bytes key = recordKey(superseded);
            Bytes stored = required(records.get(key));
            HistoryRecord record = HistoryCodec.history(key, stored);
            if (record.what() == HistoryRecord.What.DELETED) {
                noteForgotten(record, format);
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
        return List.copyOf(keys);
    }

    static Bytes recordKey(Bytes superseded) {
        return Keys.history(Keys.historyEntry(superseded), Keys.historyRevision(superseded));
    }

    private void forgetEntry(EntryId id) {
        List<Bytes> keys = new ArrayList<>();
        records.scan(Keys.firstHistory(id), Keys.afterHistory(id), (key, _) -> keys.add(key));
        keys.forEach(key -> forget(key, required(records.get(key))));
    }

    /// Removes one history record of an entry, normally the oldest. Partly written versions must not evict
    /// complete versions. If `isUnfinished` is true, the oldest partly written version is therefore removed
    /// instead.
    ///
    /// @param isUnfinished whether the version that was just added to the history is only partly written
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

    static Bytes required(@Nullable Bytes stored) {
        if (stored == null) {
            throw new IllegalStateException("the catalog is damaged: a history record is missing");
        }
        return stored;
    }
}
