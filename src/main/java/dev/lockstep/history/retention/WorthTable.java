package dev.lockstep.history.retention;

import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.index.Codec;
import dev.lockstep.disk.index.SpillingMap;
import dev.lockstep.disk.index.Workspace;
import java.util.Objects;

/// Stores the [RetentionRank] of every file content that has a history record. The ranks are kept in a primitive
/// hash table of at most 4 MB, and further contents spill to disk. The key is the first 63 bits of the digest.
/// Contents with the same key share the higher rank.
final class WorthTable {
    static final int HEAP_CONTENTS_MAX = 190_000;

    private final SpillingMap<Long, Long> further;
    private long[] keys = new long[1 << 6];
    private long[] values = new long[keys.length];
    private int size;

    WorthTable(Workspace.Scope scope) {
        further = scope.map(Codec.NUMBER, Codec.NUMBER);
    }

    /// Sets the retention rank of a file content, unless the content already has a higher rank.
    void add(Digest content, long worth) {
        long key = key(content);
        if (size < HEAP_CONTENTS_MAX || keys[slot(key)] != 0) {
            add(key, worth);
        } else {
            further.merge(key, worth, Math::max);
        }
    }

    /// @return the retention rank of the file content, or [RetentionRank#NONE] if it has no history record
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

    /// Returns the slot that contains the key, or the free slot in which it would be inserted (linear probing).
    private int slot(long key) {
        int slot = (int) (key >>> 1) & (keys.length - 1);
        while (keys[slot] != 0 && keys[slot] != key) {
            slot = (slot + 1) & (keys.length - 1);
        }
        return slot;
    }

    /// Returns the hash table key of a file content. A key is never 0, because 0 marks a free slot.
    private static long key(Digest content) {
        return content.shortKey() | 1;
    }
}
