package dev.lockstep.disk.index;

import dev.lockstep.base.model.EntryId;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;

/// Upper bounds of the keys that the folder index has had. New entries get ever higher ids, and new files ever later
/// birth times, so most lookups for them need no read from the store. Not thread-safe.
final class KeyCeilings {
    static final int BYTES = 2 * Long.BYTES;

    /// The most files with one birth time that are told apart. Some file systems give all files the same one.
    private static final int NEWEST_MAX = 1024;

    private long entry;
    private long birthNanos = Long.MIN_VALUE;

    /// The inode numbers of the files that were born at `birthNanos`, if `areNewestKnown`.
    private final Set<Long> newest = new HashSet<>();

    private boolean areNewestKnown;

    void add(IndexRecord record) {
        Inode file = record.inode();
        entry = Math.max(entry, record.id().value());
        if (file.birthNanos() > birthNanos) {
            birthNanos = file.birthNanos();
            newest.clear();
            areNewestKnown = true;
        }
        if (file.birthNanos() == birthNanos && areNewestKnown) {
            newest.add(file.number());
            areNewestKnown = newest.size() < NEWEST_MAX;
        }
    }

    boolean mayInclude(EntryId id) {
        return id.value() <= entry;
    }

    boolean mayInclude(Inode file) {
        return file.birthNanos() < birthNanos
                || (file.birthNanos() == birthNanos && (!areNewestKnown || newest.contains(file.number())));
    }

    void writeTo(ByteBuffer out) {
        out.putLong(entry).putLong(birthNanos);
    }

    /// Call this before the first [#add].
    void readFrom(ByteBuffer in) {
        entry = in.getLong();
        birthNanos = in.getLong();
    }
}
