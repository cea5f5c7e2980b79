package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.LruCache;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Caches recently read entries of an immutable state of the catalog. Without the cache, code that reads many files
/// would read and decode the same parent directories again for each file. Thread-safe.
final class CachedEntries {
    /// The estimated heap bytes of an entry, without the parts whose size varies.
    private static final int ENTRY_BYTES = 384;

    private final LruCache<EntryId, Entry> entries;

    CachedEntries(Function<EntryId, @Nullable Entry> stored) {
        this.entries = new LruCache<>(
                stored,
                HeapBudget.CATALOG_CACHE.bytes(),
                _ -> 3 * Long.BYTES,
                entry ->
                        ENTRY_BYTES + IndexRecord.variableHeapBytes(entry.name(), entry.content(), entry.attributes()));
    }

    synchronized @Nullable Entry get(EntryId id) {
        return entries.get(id);
    }
}
