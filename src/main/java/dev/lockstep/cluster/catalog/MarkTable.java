package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.SortedSet;
import java.util.TreeSet;

/// The log indexes that users have named with `lockstep mark`. The names are only in the file `.lockstepmarks`. The
/// catalog needs the indexes, because it must not thin out the versions that they refer to.
public final class MarkTable {
    private final OrderedStore.Records records;

    MarkTable(OrderedStore.Records records) {
        this.records = records;
    }

    public SortedSet<Long> all() {
        SortedSet<Long> all = new TreeSet<>();
        records.forEach(Keys.MARK, (key, _) -> all.add(Keys.markIndex(key)));
        return all;
    }

    /// Returns whether an old version was the current one at any mark.
    public boolean names(HistoryRecord old) {
        long from = old.revision().logIndex();
        long to = old.superseded().orElseThrow().by().logIndex();
        boolean[] isNamed = {false};
        if (from < to) {
            records.scan(Keys.mark(from), Keys.mark(to), (_, _) -> {
                isNamed[0] = true;
                return false;
            });
        }
        return isNamed[0];
    }

    OrderedStore.Batch apply(Command.NoteMarks command) {
        OrderedStore.Batch batch = new OrderedStore.Batch();
        SortedSet<Long> known = all();
        known.stream()
                .filter(index -> !command.logIndexes().contains(index))
                .forEach(index -> batch.delete(Keys.mark(index)));
        command.logIndexes().stream()
                .filter(index -> !known.contains(index))
                .forEach(index -> batch.put(Keys.mark(index), Bytes.EMPTY));
        return batch;
    }
}
