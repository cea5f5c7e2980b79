package dev.lockstep.history.retention;

import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.Workspace;
import java.util.Objects;

/// The [RetentionRank] of all contents that have a record, as a hash table of numbers: 4 MB at most. Further
/// contents spill to the disk. A key is the first 63 bits of a digest; contents that share them get the higher worth.
final class WorthTable {
    static final int HEAP_CONTENTS_MAX = 190_000;

    private final SpillingMap<Long, Long> further;
    private long[] keys = new long[1 << 6];
    private long[] values = new long[keys.length];
    private int size;

    WorthTable(Workspace.Scope scope) {
        further = scope.map(Codec.NUMBER, Codec.NUMBER);
    }

    /// Raises the worth of a content.
    void add(Digest content, long worth) {
        long key = key(content);
        if (size < HEAP_CONTENTS_MAX || keys[slot(key)] != 0) {
            add(key, worth);
        } else {
            further.merge(key, worth, Math::max);
        }
    }

    /// @return [RetentionRank#NONE] for a content without a record
    long of(Digest content) {
        int slot = slot(key(content));
        return keys[slot] != 0
                ? values[slot]
                : Objects.requireNonNullElse(further.get(key(content)), RetentionRank.NONE);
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

    /// Never 0.
    private static long key(Digest content) {
        return content.shortKey() | 1;
    }
}
