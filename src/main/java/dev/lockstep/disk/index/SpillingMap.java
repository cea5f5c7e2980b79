package dev.lockstep.disk.index;

import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Supplier;
import java.util.function.ToIntBiFunction;
import org.jspecify.annotations.Nullable;

/// A sorted map with bounded heap usage. A small map is kept entirely on the heap. A large map spills to the
/// [Workspace], and the heap then only buffers its writes. The map's records on disk are deleted only when the
/// map becomes empty, so call [#clear] before discarding the map. Thread-safe.
public final class SpillingMap<K extends Comparable<K>, V> {
    private final IndexStore store;
    private final Supplier<byte[]> ranges;
    private final Codec<K> keys;
    private final Codec<V> values;
    private final int memoryMax;
    private final ToIntBiFunction<K, V> weigher;
    /// The buffered writes that are not in the database yet.
    private final NavigableMap<K, Buffered<V>> memory = new TreeMap<>();
    /// The range of database keys that this map uses, or null while the whole map is on the heap.
    private @Nullable Range range;
    /// A lower bound of all keys. Iteration starts at this key, because the database would otherwise have to skip
    /// the tombstones of removed keys one by one.
    private @Nullable K floor;

    private long size;
    /// The total weight of the elements in `memory`.
    private long weight;

    /// @param value null for a removal
    private record Buffered<V>(@Nullable V value, int weight) {}

    /// The range of database keys that belongs to one map.
    private static final class Range {
        private final byte[] prefix;
        private ByteBuffer buffer = ByteBuffer.allocate(Codec.BYTES_MAX);

        private Range(byte[] prefix) {
            this.prefix = prefix;
        }

        private <T> byte[] key(Codec<T> codec, T key) {
            codec.writer().accept(buffer.clear().put(prefix), key);
            return RecordBytes.written(buffer);
        }

        private <T> byte[] value(Codec<T> codec, T value) {
            while (true) {
                try {
                    codec.writer().accept(buffer.clear(), value);
                    return RecordBytes.written(buffer);
                } catch (BufferOverflowException tooSmall) {
                    buffer = ByteBuffer.allocate(2 * buffer.capacity());
                }
            }
        }
    }

    /// @param ranges supplies a key prefix that no other map uses
    /// @param memoryMax the total weight of the elements that the map keeps on the heap
    SpillingMap(
            IndexStore store,
            Supplier<byte[]> ranges,
            Codec<K> keys,
            Codec<V> values,
            int memoryMax,
            ToIntBiFunction<K, V> weigher) {
        this.weigher = weigher;
        this.store = store;
        this.ranges = ranges;
        this.keys = keys;
        this.values = values;
        this.memoryMax = memoryMax;
    }

    public synchronized long size() {
        return size;
    }

    public boolean isEmpty() {
        return size() == 0;
    }

    public synchronized @Nullable V get(K key) {
        Buffered<V> buffered = memory.get(key);
        if (buffered != null || range == null) {
            return buffered == null ? null : buffered.value();
        }
        byte[] stored = store.get(range.key(keys, key));
        return stored == null ? null : values.reader().apply(ByteBuffer.wrap(stored));
    }

    /// @return the previous value, or null
    public synchronized @Nullable V put(K key, V value) {
        V before = get(key);
        size += before == null ? 1 : 0;
        floor = floor == null || key.compareTo(floor) < 0 ? key : floor;
        buffer(key, new Buffered<>(value, weigher.applyAsInt(key, value)));
        return before;
    }

    /// Adds a value, or combines it with the existing value of the key, like [Map#merge].
    public synchronized void merge(K key, V value, BinaryOperator<V> combine) {
        V before = put(key, value);
        if (before != null) {
            put(key, combine.apply(before, value));
        }
    }

    /// @return the previous value, or null
    public synchronized @Nullable V remove(K key) {
        V before = get(key);
        if (before == null) {
            return null;
        }
        if (--size == 0) {
            clear();
        } else if (range == null) {
            weight -= Objects.requireNonNull(memory.remove(key)).weight();
        } else {
            buffer(key, new Buffered<>(null, weigher.applyAsInt(key, before)));
        }
        return before;
    }

    public synchronized void clear() {
        if (range != null) {
            store.clear(range.prefix);
        }
        range = null;
        floor = null;
        memory.clear();
        weight = 0;
        size = 0;
    }

    /// Returns the next entries in key order.
    ///
    /// @param last the last key that the caller has read, which may have been removed since; null to start at the
    ///     beginning
    public synchronized List<Map.Entry<K, V>> after(@Nullable K last, int limit) {
        List<Map.Entry<K, V>> page = new ArrayList<>();
        if (floor == null) {
            return page;
        }
        boolean isFromStart = last == null || last.compareTo(floor) < 0;
        K from = last == null || isFromStart ? floor : last;
        if (range == null) {
            memory.tailMap(from, isFromStart).entrySet().stream()
                    .limit(limit)
                    .forEach(one -> page.add(Map.entry(
                            one.getKey(), Objects.requireNonNull(one.getValue().value()))));
        } else {
            flush(range);
            byte[] first = range.key(keys, from);
            int skipped = range.prefix.length;
            store.scan(range.prefix, isFromStart ? first : IndexStore.successor(first), (key, value) -> {
                page.add(Map.entry(
                        keys.reader().apply(ByteBuffer.wrap(key, skipped, key.length - skipped)),
                        values.reader().apply(ByteBuffer.wrap(value))));
                return page.size() < limit;
            });
        }
        floor = isFromStart && !page.isEmpty() ? page.getFirst().getKey() : floor;
        return page;
    }

    /// Returns a cursor over the entries after a key. The cursor reads one page of entries at a time, and does
    /// not see later changes in the current page or in earlier pages.
    ///
    /// @param start the key after which the cursor starts, or null to include all entries
    public Cursor<Map.Entry<K, V>> cursor(@Nullable K start) {
        return new Cursor<>((last, limit) -> after(last == null ? start : last.getKey(), limit));
    }

    private void buffer(K key, Buffered<V> write) {
        Buffered<V> before = memory.put(key, write);
        weight += write.weight() - (before == null ? 0 : before.weight());
        if (weight > memoryMax) {
            range = range == null ? new Range(ranges.get()) : range;
            flush(range);
        }
    }

    private void flush(Range to) {
        List<IndexStore.Write> writes = new ArrayList<>(memory.size());
        memory.forEach((key, write) -> {
            V value = write.value();
            writes.add(new IndexStore.Write(to.key(keys, key), value == null ? null : to.value(values, value)));
        });
        if (!writes.isEmpty()) {
            store.write(writes);
        }
        memory.clear();
        weight = 0;
    }
}
