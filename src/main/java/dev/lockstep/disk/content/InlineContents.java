package dev.lockstep.disk.content;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.disk.index.Inode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import org.jspecify.annotations.Nullable;

/// An in-memory cache of the contents of small files, ordered from oldest to newest. It holds the contents that
/// arrived since the last periodic sync of the file system. Until the next sync, the Raft log may have the only
/// durable copy of these contents. Thread-safe.
public final class InlineContents {
    private static final long BYTES_MAX = HeapBudget.INCOMING_CONTENTS.bytes();
    /// The estimated memory overhead of each cached file content, in bytes.
    private static final int BYTES_EACH = 256;

    private final Map<Digest, InlineContent> waiting = new LinkedHashMap<>();
    /// The cached file contents that have already been written to the folder.
    private final Map<Digest, InlineContent> placed = new LinkedHashMap<>();

    private long bytes;
    private long waitingBytes;

    /// The cached content of one small file.
    ///
    /// @param file the file in the folder to which the content was written, or null if it has not been written
    ///     yet
    private record InlineContent(
            Bytes content, long logIndex, @Nullable Inode file) {
        int heapBytes() {
            return BYTES_EACH + content.size();
        }
    }

    /// Adds the content of a small file to the cache.
    ///
    /// @param logIndex the log index of the commit that carried the content
    public synchronized void add(Digest digest, Bytes content, long logIndex) {
        remove(digest);
        put(digest, new InlineContent(content, logIndex, null));
    }

    private void put(Digest digest, InlineContent added) {
        (added.file() == null ? waiting : placed).put(digest, added);
        count(added, 1);
    }

    private void count(InlineContent one, int sign) {
        bytes += (long) sign * one.heapBytes();
        waitingBytes += one.file() == null ? (long) sign * one.heapBytes() : 0;
    }

    private @Nullable InlineContent remove(Digest digest) {
        InlineContent before = waiting.remove(digest);
        before = before == null ? placed.remove(digest) : before;
        if (before != null) {
            count(before, -1);
        }
        return before;
    }

    synchronized void erase(Digest digest) {
        remove(digest);
    }

    /// Records that the cached bytes with this digest were written to the given file in the folder.
    public synchronized void placed(Digest digest, Inode file) {
        InlineContent before = waiting.remove(digest);
        if (before != null) {
            count(before, -1);
            put(digest, new InlineContent(before.content(), before.logIndex(), file));
        }
    }

    /// Returns the file in the folder to which the cached bytes with this digest were written. Returns null if
    /// the bytes have not been written yet or are not cached.
    public synchronized @Nullable Inode placedIn(Digest digest) {
        InlineContent carried = placed.get(digest);
        return carried == null ? null : carried.file();
    }

    /// Returns how much can be added before a content is evicted that is not in the folder yet.
    public synchronized long freeBytes() {
        return BYTES_MAX - waitingBytes;
    }

    /// Returns the heap bytes of the contents that are not in the folder yet.
    public synchronized long waitingBytes() {
        return waitingBytes;
    }

    /// Evicts file contents until the cache is within its memory limit. Contents that were already written to the
    /// folder are evicted first, and then the oldest remaining contents.
    ///
    /// @return an evicted content that is not in the folder yet, so that the caller must save it to disk. The
    ///     result is null once the cache is within its limit
    public synchronized @Nullable Entry<Digest, Bytes> takeSurplus() {
        while (bytes > BYTES_MAX) {
            boolean isWaiting = placed.isEmpty();
            Digest oldest = (isWaiting ? waiting : placed).keySet().iterator().next();
            InlineContent taken = remove(oldest);
            if (isWaiting && taken != null) {
                return Map.entry(oldest, taken.content());
            }
        }
        return null;
    }

    public synchronized @Nullable Bytes get(Digest digest) {
        InlineContent carried = waiting.getOrDefault(digest, placed.get(digest));
        return carried == null ? null : carried.content();
    }

    /// Returns the cached file contents from the commits whose log index is greater than `after` and at most
    /// `last`.
    public synchronized Map<Digest, Bytes> between(long after, long last) {
        Map<Digest, Bytes> found = new LinkedHashMap<>();
        for (Map<Digest, InlineContent> some : List.of(placed, waiting)) {
            some.forEach((digest, carried) -> {
                if (carried.logIndex() > after && carried.logIndex() <= last) {
                    found.put(digest, carried.content());
                }
            });
        }
        return found;
    }

    /// Removes the cached file contents from all commits up to `logIndex`. Call this only when all those contents
    /// are on disk.
    public synchronized void forgetUpTo(long logIndex) {
        for (Map<Digest, InlineContent> some : List.of(placed, waiting)) {
            some.values().removeIf(carried -> {
                boolean isOld = carried.logIndex() <= logIndex;
                if (isOld) {
                    count(carried, -1);
                }
                return isOld;
            });
        }
    }
}
