package dev.lockstep.disk.index;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ToIntBiFunction;
import java.util.function.ToIntFunction;

/// On-disk storage for temporary collections, which may have one element for every file in the folder. The
/// elements are kept in the database of the folder index, and are discarded when the node restarts. Thread-safe.
public final class Workspace {
    private static final byte PREFIX = 'w';
    private static final Codec<Boolean> PRESENT = new Codec<>((_, _) -> {}, _ -> true);

    /// The maximum number of elements that each collection of a [Scope] keeps on the heap.
    public static final int SCOPE_MEMORY_MAX = 8192;

    private final IndexStore store;
    private final AtomicLong ranges = new AtomicLong();

    /// Creates the workspace, and removes the temporary records that earlier runs have left in the store.
    Workspace(IndexStore store) {
        this.store = store;
        if (store.hasAny(new byte[] {PREFIX})) {
            store.clear(new byte[] {PREFIX});
        }
    }

    /// @param memoryMax the number of elements that the map keeps on the heap
    public <K extends Comparable<K>, V> SpillingMap<K, V> map(Codec<K> keys, Codec<V> values, int memoryMax) {
        return map(keys, values, memoryMax, (_, _) -> 1);
    }

    /// Creates a map for elements whose size varies.
    ///
    /// @param heapBytes estimates the size of one element
    public <K extends Comparable<K>, V> SpillingMap<K, V> map(
            Codec<K> keys, Codec<V> values, int heapBytesMax, ToIntBiFunction<K, V> heapBytes) {
        return new SpillingMap<>(store, this::nextRange, keys, values, heapBytesMax, heapBytes);
    }

    /// Creates a set for elements whose size varies.
    public <K extends Comparable<K>> SpillingSet<K> set(Codec<K> keys, int heapBytesMax, ToIntFunction<K> heapBytes) {
        return new SpillingSet<>(map(keys, PRESENT, heapBytesMax, (key, _) -> heapBytes.applyAsInt(key)));
    }

    /// @param memoryMax the number of elements that the set keeps on the heap
    public <K extends Comparable<K>> SpillingSet<K> set(Codec<K> keys, int memoryMax) {
        return new SpillingSet<>(map(keys, PRESENT, memoryMax));
    }

    public Scope scope() {
        return new Scope();
    }

    /// A group of temporary collections that one task uses. Closing the scope discards them all. Not thread-safe.
    public final class Scope implements AutoCloseable {
        private final List<SpillingMap<?, ?>> maps = new ArrayList<>();

        private Scope() {}

        public <K extends Comparable<K>, V> SpillingMap<K, V> map(Codec<K> keys, Codec<V> values) {
            SpillingMap<K, V> map = Workspace.this.map(keys, values, SCOPE_MEMORY_MAX);
            maps.add(map);
            return map;
        }

        public <K extends Comparable<K>> SpillingSet<K> set(Codec<K> keys) {
            return new SpillingSet<>(map(keys, PRESENT));
        }

        @Override
        public void close() {
            maps.forEach(SpillingMap::clear);
        }
    }

    private byte[] nextRange() {
        return FolderIndex.key(PREFIX, ranges.incrementAndGet());
    }
}
