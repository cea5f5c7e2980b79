package dev.lockstep.disk.content;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.disk.index.Inode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import org.jspecify.annotations.Nullable;

/// Small contents from the log since the last sync point, oldest first. Until that sync, only the log makes them
/// durable. Thread-safe.
public final class InlineContents {
    private static final long BYTES_MAX = 12L << 20;
    /// Estimated memory for each content besides its bytes.
    private static final int BYTES_EACH = 256;

    private final Map<Digest, InlineContent> waiting = new LinkedHashMap<>();
    /// Contents that have been placed in the folder.
    private final Map<Digest, InlineContent> placed = new LinkedHashMap<>();

    private long bytes;

    /// @param file the file that the content was placed in; null before
    private record InlineContent(
            Bytes content, long logIndex, @Nullable Inode file) {}

    /// @param logIndex of the commit that carried it
    public synchronized void add(Digest digest, Bytes content, long logIndex) {
        remove(digest);
        waiting.put(digest, new InlineContent(content, logIndex, null));
        bytes += BYTES_EACH + content.size();
    }

    private @Nullable InlineContent remove(Digest digest) {
        InlineContent before = waiting.remove(digest);
        before = before == null ? placed.remove(digest) : before;
        bytes -= before == null ? 0 : BYTES_EACH + before.content().size();
        return before;
    }

    synchronized void erase(Digest digest) {
        remove(digest);
    }

    /// Records the file that a content was placed in.
    public synchronized void placed(Digest digest, Inode file) {
        InlineContent before = waiting.remove(digest);
        if (before != null) {
            placed.put(digest, new InlineContent(before.content(), before.logIndex(), file));
        }
    }

    /// The file that a content was placed in; null if it was not.
    public synchronized @Nullable Inode placedIn(Digest digest) {
        InlineContent carried = placed.get(digest);
        return carried == null ? null : carried.file();
    }

    /// Removes contents until the rest fits into memory: first placed ones, then the oldest others.
    ///
    /// @return the first removed content that was not placed; null once the rest fits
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

    /// The contents of commits after `after`, up to `last`.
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

    /// Removes the contents of commits up to `logIndex`. Call it when all of them are on disk.
    public synchronized void forgetUpTo(long logIndex) {
        for (Map<Digest, InlineContent> some : List.of(placed, waiting)) {
            some.values().removeIf(carried -> {
                boolean isOld = carried.logIndex() <= logIndex;
                bytes -= isOld ? BYTES_EACH + carried.content().size() : 0;
                return isOld;
            });
        }
    }
}
