package dev.lockstep.disk.index;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/// A cache of the most recently used values of a store, bounded in bytes. Not thread-safe.
public final class LruCache<K, V> {
    /// The estimated heap bytes of a cached value, apart from its key and the value itself.
    private static final int OVERHEAD_BYTES = 72;

    private final Function<K, @Nullable V> store;
    private final int bytesMax;
    private final ToIntFunction<K> keyBytes;
    private final ToIntFunction<V> valueBytes;
    private final SequencedMap<K, Cached<V>> values = new LinkedHashMap<>(16, 0.75f, true);
    /// The values that the store does not have yet. They cannot be evicted.
    private final Map<K, Cached<V>> unwritten = new HashMap<>();

    private long bytes;

    /// @param value null if the store does not have the key
    private record Cached<V>(@Nullable V value, int bytes) {}

    public LruCache(
            Function<K, @Nullable V> store, int bytesMax, ToIntFunction<K> keyBytes, ToIntFunction<V> valueBytes) {
        this.store = store;
        this.bytesMax = bytesMax;
        this.keyBytes = keyBytes;
        this.valueBytes = valueBytes;
    }

    public @Nullable V get(K key) {
        Cached<V> known = values.get(key);
        known = known == null ? unwritten.get(key) : known;
        return (known == null ? add(key, store.apply(key)) : known).value();
    }

    /// Sets a value that the caller is going to write to the store. The value stays available until [#written].
    void put(K key, @Nullable V value) {
        unwritten.put(key, add(key, value));
    }

    /// Records that the store now has all values that were passed to [#put].
    void written() {
        unwritten.clear();
    }

    /// Caches a value that the caller has read from the store.
    void prime(K key, V value) {
        var _ = add(key, value);
    }

    private Cached<V> add(K key, @Nullable V value) {
        Cached<V> added = new Cached<>(
                value, OVERHEAD_BYTES + keyBytes.applyAsInt(key) + (value == null ? 0 : valueBytes.applyAsInt(value)));
        Cached<V> before = values.put(key, added);
        bytes += added.bytes() - (before == null ? 0 : before.bytes());
        while (bytes > bytesMax) {
            bytes -= values.pollFirstEntry().getValue().bytes();
        }
        return added;
    }
}
