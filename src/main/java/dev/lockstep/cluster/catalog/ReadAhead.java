package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The stored records, with those of many entries read in advance. The files of a directory mostly have adjacent
/// ids, and stepping to the next record is several times as fast as a lookup. An instance is valid until the stored
/// records change.
final class ReadAhead implements OrderedStore.Records {
    /// Fewer adjacent ids do not pay for a scan.
    private static final int ADJACENT_MIN = 8;

    private final OrderedStore.Records stored;
    private final Map<Bytes, Bytes> read = new HashMap<>();

    ReadAhead(OrderedStore.Records stored, List<Change> changes) {
        this.stored = stored;
        List<EntryId> deleted = new ArrayList<>();
        List<EntryId> all = new ArrayList<>();
        for (Change change : changes) {
            if (change.first() instanceof Change.Delete deletion) {
                deleted.add(deletion.entry());
            } else if (change instanceof Change.SetAttributes set) {
                all.add(set.entry());
            }
        }
        all.addAll(deleted);
        readAdjacent(all, Keys::entry);
        readAdjacent(deleted, Keys::latest);
    }

    /// Reads only the entries themselves.
    static ReadAhead ofEntries(OrderedStore.Records stored, Collection<EntryId> ids) {
        ReadAhead records = new ReadAhead(stored, List.of());
        records.readAdjacent(new ArrayList<>(ids), Keys::entry);
        return records;
    }

    private void readAdjacent(List<EntryId> ids, Function<EntryId, Bytes> key) {
        Collections.sort(ids);
        int first = 0;
        for (int end = 1; end <= ids.size(); end++) {
            if (end == ids.size() || ids.get(end).value() - ids.get(end - 1).value() > 2) {
                if (end - first >= ADJACENT_MIN) {
                    stored.forEach(key.apply(ids.get(first)), Keys.successor(key.apply(ids.get(end - 1))), read::put);
                }
                first = end;
            }
        }
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
        Bytes known = read.isEmpty() ? null : read.get(key);
        return known == null ? stored.get(key) : known;
    }

    @Override
    public void scan(Bytes from, Bytes to, OrderedStore.Visitor visitor) {
        stored.scan(from, to, visitor);
    }
}
