package dev.lockstep.retention;

import dev.lockstep.model.Digest;
/// The [RetentionRank] of all contents that have a record, as a hash table of numbers: 4 MB for the 100,000 records
/// that the catalog keeps. A key is the first 63 bits of a digest; contents that share them get the higher worth.

final class WorthTable {
    private long[] keys = new long[1 << 6];
    private long[] values = new long[keys.length];
    private int size;

    /// Raises the worth of a content.
    void add(Digest content, long worth) {
        add(key(content), worth);
    }

    /// @return [RetentionRank#NONE] for a content without a record
    long of(Digest content) {
        return values[slot(key(content))];
    }

    private void add(long key, long worth) {
        int slot = slot(key);
        size += keys[slot] == 0 ? 1 : 0;
        keys[slot] = key;
        values[slot] = Math.max(values[slot], worth);
        if (size > keys.length / 4 * 3) {
            grow();
        }
    }

    private void grow() {
        long[] oldKeys = keys;
        long[] oldValues = values;
        keys = new long[2 * oldKeys.length];
        values = new long[keys.length];
        size = 0;
        for (int i = 0; i < oldKeys.length; i++) {
            if (oldKeys[i] != 0) {
                add(oldKeys[i], oldValues[i]);
            }
        }
    }

    /// The slot of the key, or the free one that it would get (linear probing).
    private int slot(long key) {
        int slot = (int) (key >>> 1) & (keys.length - 1);
        while (keys[slot] != 0 && keys[slot] != key) {
            slot = (slot + 1) & (keys.length - 1);
        }
        return slot;
    }

    /// Never 0. The first byte of a digest names its algorithm.
    private static long key(Digest content) {
        return content.bytes().buffer().getLong(1) | 1;
    }
}
