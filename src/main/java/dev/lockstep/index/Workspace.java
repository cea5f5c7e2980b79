package dev.lockstep.index;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
/// Temporary space in the store of the folder index, for collections that can have one element for each file. Its
/// records are valid for one run of the node only. Thread-safe.

public final class Workspace {
    private static final byte PREFIX = 'w';
    private static final Codec<Boolean> PRESENT = new Codec<>((_, _) -> {}, _ -> true);

    private final IndexStore store;
    private final AtomicLong ranges = new AtomicLong();

    /// Removes the records of earlier runs.
    Workspace(IndexStore store) {
        this.store = store;
        AtomicBoolean isAnyLeft = new AtomicBoolean();
        store.scan(new byte[] {PREFIX}, (_, _) -> {
            isAnyLeft.set(true);
            return false;
        });
        if (isAnyLeft.get()) {
            store.clear(new byte[] {PREFIX});
        }
    }

    /// @param memoryMax the number of elements that the map keeps on the heap
    public <K extends Comparable<K>, V> SpillingMap<K, V> map(Codec<K> keys, Codec<V> values, int memoryMax) {
        return new SpillingMap<>(store, this::nextRange, keys, values, memoryMax);
    }

    /// @param memoryMax the number of elements that the set keeps on the heap
    public <K extends Comparable<K>> SpillingSet<K> set(Codec<K> keys, int memoryMax) {
        return new SpillingSet<>(map(keys, PRESENT, memoryMax));
    }

    private byte[] nextRange() {
        return ByteBuffer.allocate(1 + Long.BYTES)
                .put(PREFIX)
                .putLong(ranges.incrementAndGet())
                .array();
    }
}
