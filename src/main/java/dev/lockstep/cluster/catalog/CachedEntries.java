package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.cluster.catalog.records.Keys;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import dev.lockstep.disk.index.LruCache;
import org.jspecify.annotations.Nullable;

/// Caches recently read entries of an immutable set of catalog records. Without the cache, code that reads many
/// files would read the same parent directories from the database again for each file. Thread-safe.
final class CachedEntries implements OrderedStore.Records {
    private final OrderedStore.Records records;
    private final LruCache<Bytes, Bytes> entries;

    CachedEntries(OrderedStore.Records records) {
        this.records = records;
        this.entries =
                new LruCache<>(records::get, HeapBudget.CATALOG_CACHE.bytes(), Bytes::heapBytes, Bytes::heapBytes);
    }

    @Override
    public synchronized @Nullable Bytes get(Bytes key) {
        return key.at(0) == Keys.ENTRY ? entries.get(key) : records.get(key);
    }

    @Override
    public void scan(Bytes from, Bytes to, OrderedStore.Visitor visitor) {
        records.scan(from, to, visitor);
    }
}
