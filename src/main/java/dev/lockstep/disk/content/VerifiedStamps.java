package dev.lockstep.disk.content;

import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.nio.ByteBuffer;

/// Caches which files have been verified against their digests. For each file, the cache stores a 64-bit
/// fingerprint of the stat data at the time of the verification. The cache is set-associative, and holds at most
/// 262,144 files in 4 MB. When a set is full, one file is evicted and must be verified again on its next use.
/// Thread-safe.
final class VerifiedStamps {
    private static final int WAYS = 8;
    private static final int SETS_MIN = 1 << 7;
    private static final int SETS_MAX = 1 << 15;

    /// The cache slots, in sets of [#WAYS] slots. Each slot is a pair of a key (the beginning of a digest) and a
    /// fingerprint. An empty slot has the key 0.
    private long[] pairs = new long[2 * WAYS * SETS_MIN];

    synchronized boolean contains(Digest digest, Stamp stamp) {
        int at = find(key(digest));
        return at >= 0 && pairs[at + 1] == fingerprint(digest, stamp);
    }

    synchronized void put(Digest digest, Stamp stamp) {
        put(key(digest), fingerprint(digest, stamp));
    }

    synchronized void remove(Digest digest) {
        int at = find(key(digest));
        if (at >= 0) {
            pairs[at] = 0;
        }
    }

    private void put(long key, long fingerprint) {
        int at = find(key);
        at = at < 0 ? find(firstOfSet(key), 0) : at;
        if (at < 0 && pairs.length < 2 * WAYS * SETS_MAX) {
            grow();
            put(key, fingerprint);
            return;
        }
        at = at < 0 ? firstOfSet(key) + 2 * Math.floorMod(fingerprint, WAYS) : at;
        pairs[at] = key;
        pairs[at + 1] = fingerprint;
    }

    private void grow() {
        long[] old = pairs;
        pairs = new long[2 * old.length];
        for (int at = 0; at < old.length; at += 2) {
            if (old[at] != 0) {
                put(old[at], old[at + 1]);
            }
        }
    }

    private int find(long key) {
        return find(firstOfSet(key), key);
    }

    private int find(int first, long key) {
        for (int at = first; at < first + 2 * WAYS; at += 2) {
            if (pairs[at] == key) {
                return at;
            }
        }
        return -1;
    }

    private int firstOfSet(long key) {
        return (int) (key >>> 1) * 2 * WAYS & (pairs.length - 1);
    }

    /// Returns the cache key for a digest. The key is never 0, because 0 marks an empty slot.
    private static long key(Digest digest) {
        return ByteBuffer.wrap(digest.bytes().unsafeArray()).getLong(1) | 1;
    }

    /// Hashes a digest together with the stat data. Mode, owner and ACLs are left out, because changing any of
    /// them also changes the ctime.
    private static long fingerprint(Digest digest, Stamp stamp) {
        long print = ByteBuffer.wrap(digest.bytes().unsafeArray()).getLong(1 + Long.BYTES);
        print = mix(mix(mix(print, stamp.device()), stamp.inode()), stamp.birthNanos());
        return mix(mix(mix(print, stamp.sizeBytes()), stamp.mtimeNanos()), stamp.ctimeNanos());
    }

    private static long mix(long print, long value) {
        long mixed = (print ^ value) * 0x9e3779b97f4a7c15L;
        return mixed ^ (mixed >>> 32);
    }
}
