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
    /// The evicted values that the store does not have yet.
    private final Map<K, Cached<V>> unwritten = new HashMap<>();

    private long bytes;

    /// The number of calls of [#written], plus one.
    private long generation = 1;

    /// The most recently used value. Callers often ask for one key several times in a row.
    private @Nullable Cached<V> last;
    private @Nullable K lastKey;

    /// @param value null if the store does not have the key
    /// @param generation the [#generation] in which the value was put, or 0 if it was read from the store
    private record Cached<V>(@Nullable V value, int bytes, long generation) {}

    public LruCache(
            Function<K, @Nullable V> store, int bytesMax, ToIntFunction<K> keyBytes, ToIntFunction<V> valueBytes) {
        this.store = store;
        this.bytesMax = bytesMax;
        this.keyBytes = keyBytes;
        this.valueBytes = valueBytes;
    }

    public @Nullable V get(K key) {
        if (last != null && key.equals(lastKey)) {
            return last.value();
        }
        Cached<V> known = values.get(key);
        if (known == null) {
            known = unwritten.get(key);
            return known == null ? add(key, store.apply(key), 0).value() : known.value();
        }
        lastKey = key;
        last = known;
        return known.value();
    }

    /// Sets a value that the caller is going to write to the store. The value stays available until [#written].
    void put(K key, @Nullable V value) {
        var _ = add(key, value, generation);
    }

    /// Records that the store now has all values that were passed to [#put].
    void written() {
        generation++;
        unwritten.clear();
    }

    /// Caches the current value of a key, unless the key is cached already.
    void prime(K key, V value) {
        if (!contains(key)) {
            var _ = add(key, value, 0);
        }
    }

    boolean contains(K key) {
        return values.containsKey(key) || unwritten.containsKey(key);
    }

    private Cached<V> add(K key, @Nullable V value, long putIn) {
        Cached<V> added = new Cached<>(
                value,
                OVERHEAD_BYTES + keyBytes.applyAsInt(key) + (value == null ? 0 : valueBytes.applyAsInt(value)),
                putIn);
        lastKey = key;
        last = added;
        Cached<V> before = values.put(key, added);
        bytes += added.bytes() - (before == null ? 0 : before.bytes());
        while (bytes > bytesMax) {
            evictOldest();
        }
        return added;
    }

    private void evictOldest() {
        Map.Entry<K, Cached<V>> oldest = values.pollFirstEntry();
        bytes -= oldest.getValue().bytes();
        if (oldest.getValue().generation() == generation) {
            unwritten.put(oldest.getKey(), oldest.getValue());
        }
    }
}
