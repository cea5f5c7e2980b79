package dev.lockstep.disk.index;

import java.util.BitSet;

/// A Bloom filter of the names that the folder index has had in new directories. A directory is new if it was born
/// after all directories in which the index had names when the filter began. Most lookups during the copy of a tree
/// then need no read from the store. Not thread-safe.
final class NewNames {
    private static final int BITS = 1 << 19;

    /// With this many names, the filter lets one in twenty absent names pass. It then begins again.
    private static final int NAMES_MAX = BITS / 8;

    private final BitSet bits = new BitSet();
    private int names;
    private long oldBirthNanos = Long.MAX_VALUE;

    /// The latest birth time of a directory in which the index has had a name.
    private long latestBirthNanos;

    /// Treats all directories as old that were born up to this time, or have had a name so far.
    void begin(long birthNanos) {
        latestBirthNanos = Math.max(latestBirthNanos, birthNanos);
        oldBirthNanos = latestBirthNanos;
        bits.clear();
        names = 0;
    }

    void add(DiskName name) {
        latestBirthNanos = Math.max(latestBirthNanos, birthNanos(name));
        if (birthNanos(name) > oldBirthNanos && !mayInclude(name)) {
            bits.set(first(name));
            bits.set(second(name));
            if (++names == NAMES_MAX) {
                begin(latestBirthNanos);
            }
        }
    }

    boolean mayInclude(DiskName name) {
        return birthNanos(name) <= oldBirthNanos || (bits.get(first(name)) && bits.get(second(name)));
    }

    long latestBirthNanos() {
        return latestBirthNanos;
    }

    /// See [Inode#birthNanos]. The result is at most 0 for the root, and on a file system without birth times.
    private static long birthNanos(DiskName name) {
        return ~name.directory().birthNanos();
    }

    private static int first(DiskName name) {
        return Math.floorMod(name.hashCode(), BITS);
    }

    private static int second(DiskName name) {
        return Math.floorMod(Integer.reverse(name.hashCode()), BITS);
    }
}
