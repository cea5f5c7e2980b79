package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import org.jspecify.annotations.Nullable;

/// Counts the lookups and scans of a store.
final class CountedRecords implements OrderedStore.Records {
    private final OrderedStore.Records stored;
    int reads;

    CountedRecords(OrderedStore.Records stored) {
        this.stored = stored;
    }

    @Override
    public @Nullable Bytes get(Bytes key) {
        reads++;
        return stored.get(key);
    }

    @Override
    public void scan(Bytes from, Bytes to, OrderedStore.Visitor visitor) {
        reads++;
        stored.scan(from, to, visitor);
    }
}
