package dev.lockstep.disk.index;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A cache of the most recently used values of a store. Not thread-safe.
public final class LruCache<K, V> {
    static final int KEPT_MAX = 1 << 13;

    private final Function<K, @Nullable V> store;
    /// The cached values. An empty value records that the store does not have the key.
    private final Map<K, Optional<V>> values = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<K, Optional<V>> eldest) {
            return size() > KEPT_MAX;
        }
    };

    public LruCache(Function<K, @Nullable V> store) {
        this.store = store;
    }

    public @Nullable V get(K key) {
        Optional<V> known = values.get(key);
        if (known == null) {
            known = Optional.ofNullable(store.apply(key));
            values.put(key, known);
        }
        return known.orElse(null);
    }

    void put(K key, @Nullable V value) {
        values.put(key, Optional.ofNullable(value));
    }
}
