package dev.lockstep.disk.index;

import dev.lockstep.disk.index.IndexStore.Write;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A secondary index of the [FolderIndex], which leads from a name or an entry id to one file. Not thread-safe.
final class LookupTable<K> {
    private final LruCache<K, Inode> cache;
    private final Function<K, byte[]> keyBytes;
    private final List<Write> pending;
    private long size;

    /// @param pending receives the writes, which the caller passes to the store
    LookupTable(LruCache<K, Inode> cache, Function<K, byte[]> keyBytes, List<Write> pending) {
        this.cache = cache;
        this.keyBytes = keyBytes;
        this.pending = pending;
    }

    @Nullable
    Inode get(K key) {
        return cache.get(key);
    }

    boolean isCached(K key) {
        return cache.contains(key);
    }

    /// @param file null to remove the key
    void set(K key, @Nullable Inode file) {
        size += (file == null ? 0 : 1) - (cache.get(key) == null ? 0 : 1);
        cache.put(key, file);
        pending.add(new Write(keyBytes.apply(key), file == null ? null : FolderIndex.key(file)));
    }

    /// Caches that the key leads to the file. The caller must be certain of that.
    void remember(K key, Inode file) {
        cache.prime(key, file);
    }

    /// See [LruCache#written].
    void written() {
        cache.written();
    }

    long size() {
        return size;
    }

    /// Sets the number of keys that the store has at startup.
    void begin(long storedKeys) {
        size = storedKeys;
    }
}
