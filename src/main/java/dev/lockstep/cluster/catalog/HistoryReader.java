package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.HistoryCodec;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Reads history records from the catalog's key-value store.
final class HistoryReader {
    private static final Comparator<HistoryRecord> NEWEST_FIRST =
            Comparator.comparing(HistoryRecord::revision).reversed();

    private final OrderedStore.Records records;

    HistoryReader(OrderedStore.Records records) {
        this.records = records;
    }

    /// @param live the entry that is currently at the path, or null if there is none
    List<HistoryRecord> of(RelativePath path, @Nullable Entry live, int limit) {
        List<HistoryRecord> lines = new ArrayList<>();
        if (live != null) {
            current(live).ifPresent(lines::add);
            lines.addAll(oldVersions(live.id()));
        }
        for (EntryId id : listed(Keys.DELETED, path).reversed()) {
            if (lines.size() < limit) {
                lines.addAll(oldVersions(id));
            }
        }
        listed(Keys.LOSER, path).forEach(id -> lines.addAll(oldVersions(id)));
        lines.sort(NEWEST_FIRST);
        return lines.subList(0, Math.min(limit, lines.size()));
    }

    Optional<HistoryRecord> at(RelativePath path, @Nullable Entry live, Revision revision) {
        List<EntryId> entries = listed(Keys.DELETED, path);
        entries.addAll(listed(Keys.LOSER, path));
        if (live != null) {
            Optional<HistoryRecord> current =
                    current(live).filter(line -> line.revision().equals(revision));
            if (current.isPresent()) {
                return current;
            }
            entries.add(live.id());
        }
        for (EntryId id : entries) {
            Bytes key = Keys.history(id, revision);
            Bytes stored = records.get(key);
            if (stored != null) {
                return Optional.of(HistoryCodec.history(key, stored));
            }
        }
        return Optional.empty();
    }

    Optional<HistoryRecord> current(Entry live) {
        return Optional.ofNullable(records.get(Keys.latest(live.id())))
                .map(stored -> HistoryCodec.latest(stored).record(live, Optional.empty()));
    }

    /// Returns the oldest superseded record of an entry, or else of the next entry that has one.
    Optional<HistoryRecord> oldestFrom(EntryId id) {
        List<HistoryRecord> first = new ArrayList<>();
        records.scan(
                Keys.firstHistory(id),
                Keys.after(Keys.HISTORY),
                (key, stored) -> !first.add(HistoryCodec.history(key, stored)));
        return first.stream().findFirst();
    }

    /// Returns whether the history shows that an entry was created after a log index.
    boolean isCreatedAfter(EntryId id, long logIndex) {
        return oldestFrom(id)
                .filter(first -> first.entry().equals(id)
                        && first.what() == HistoryRecord.What.CREATED
                        && first.revision().logIndex() > logIndex)
                .isPresent();
    }

    Optional<HistoryRecord> end(EntryId id) {
        return oldVersions(id).stream().filter(line -> line.what().isEnd()).findFirst();
    }

    /// Returns the ids of the former entries at a path, oldest first. With [Keys#DELETED], these are the entries
    /// that were removed from the catalog. With [Keys#LOSER], these are the versions that exist only in the
    /// history.
    private List<EntryId> listed(byte kind, RelativePath path) {
        List<EntryId> listed = new ArrayList<>();
        records.scan(Keys.firstAtPath(kind, path), Keys.afterAtPath(kind, path), (key, _) -> listed.add(Keys.id(key)));
        return listed;
    }

    List<HistoryRecord> oldVersions(EntryId id) {
        List<HistoryRecord> lines = new ArrayList<>();
        records.scan(
                Keys.firstHistory(id),
                Keys.afterHistory(id),
                (key, stored) -> lines.add(HistoryCodec.history(key, stored)));
        return lines;
    }

    void scan(EntryId id, Revision from, @Nullable Entry live, Predicate<HistoryRecord> visitor) {
        boolean[] continues = {true};
        records.scan(Keys.history(id, from), Keys.afterHistory(id), (key, stored) -> {
            continues[0] = visitor.test(HistoryCodec.history(key, stored));
            return continues[0];
        });
        if (continues[0] && live != null) {
            boolean _ = current(live).filter(visitor).isPresent();
        }
    }

    List<HistoryRecord> superseded(@Nullable HistoryRecord after, int limit) {
        return supersededAfter(supersededKey(after), limit, false);
    }

    List<HistoryRecord> supersededVersions(@Nullable HistoryRecord after, int limit) {
        return supersededAfter(supersededKey(after), limit, true);
    }

    private static Bytes supersededKey(@Nullable HistoryRecord record) {
        return record == null
                ? Keys.first(Keys.SUPERSEDED)
                : Keys.superseded(record.superseded().orElseThrow().by(), record.entry(), record.revision());
    }

    List<HistoryRecord> supersededSince(long logIndex, int limit) {
        Revision first = new Revision(logIndex + 1, 0);
        return supersededAfter(Keys.superseded(first, EntryId.ROOT, Revision.NONE), limit, false);
    }

    private List<HistoryRecord> supersededAfter(Bytes from, int limit, boolean omitsDeletions) {
        List<Bytes> keys = new ArrayList<>();
        records.scan(from, Keys.after(Keys.SUPERSEDED), (key, _) -> {
            boolean isOmitted = key.equals(from)
                    || (omitsDeletions && Keys.isSupersededTogether(keys.isEmpty() ? from : keys.getLast(), key));
            return keys.size() < limit && (isOmitted || keys.add(key));
        });
        List<HistoryRecord> lines = new ArrayList<>();
        for (Bytes each : keys) {
            Bytes key = History.recordKey(each);
            lines.add(HistoryCodec.history(key, History.required(records.get(key))));
        }
        return lines;
    }

    void each(Consumer<List<HistoryRecord>> action) {
        List<HistoryRecord> ofOne = new ArrayList<>();
        records.scan(Keys.first(Keys.HISTORY), Keys.after(Keys.HISTORY), (key, stored) -> {
            if (!ofOne.isEmpty() && !ofOne.getFirst().entry().equals(Keys.historyEntry(key))) {
                action.accept(List.copyOf(ofOne));
                ofOne.clear();
            }
            return ofOne.add(HistoryCodec.history(key, stored));
        });
        if (!ofOne.isEmpty()) {
            action.accept(List.copyOf(ofOne));
        }
    }

    List<HistoryRecord> lastDeleted(RelativePath path) {
        return oldVersions(listed(Keys.DELETED, path).getLast());
    }

    boolean isLastDeleted(HistoryRecord end) {
        RelativePath path = end.path().orElseThrow();
        Bytes own = Keys.atPath(Keys.DELETED, path, end.revision(), end.entry());
        boolean[] isLast = {true};
        records.scan(own, Keys.afterAtPath(Keys.DELETED, path), (key, _) -> {
            isLast[0] = key.equals(own);
            return isLast[0];
        });
        return isLast[0];
    }

    List<RelativePath> deletedBelow(RelativePath directory, int limit) {
        List<RelativePath> paths = new ArrayList<>();
        long[] weight = {0};
        records.scan(Keys.firstDeletedBelow(directory), Keys.afterDeletedBelow(directory), (key, _) -> {
            RelativePath path = Keys.deletedPath(key);
            if (paths.isEmpty() || !paths.getLast().equals(path)) {
                paths.add(path);
                weight[0] += path.weight();
            }
            return paths.size() < limit && weight[0] < Limits.LIST_WEIGHT_MAX;
        });
        return paths;
    }
}
