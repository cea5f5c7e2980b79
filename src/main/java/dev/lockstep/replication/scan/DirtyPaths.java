package dev.lockstep.replication.scan;

import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Debounces change hints from the file watcher. Stores the paths that may differ from the folder index, and the
/// time at which each path is due for a scan. All times are nanoseconds of a monotonic clock. Only the control
/// loop uses this class.
///
/// Each path keeps the sequence number of its oldest unprocessed hint, because `sync` barriers wait for those
/// numbers.
public final class DirtyPaths {
    /// Backpressure limit: while the waiting paths and the [Walk] occupy this much, further change hints stay in the
    /// [Hints] queue. A `sync` barrier may take hints until twice this limit is reached.
    static final int BYTES_MAX = HeapBudget.DIRTY_PATHS.bytes() / 2;

    private static final int ENTRY_BYTES = 96;
    /// The outdated elements of `byDue` are removed once they outnumber the waiting paths by this many.
    private static final int OUTDATED_MAX = 1024;

    public static final long SETTLE_NANOS = 200_000_000;
    public static final long SETTLE_LONGEST_NANOS = 2_000_000_000;
    /// How long a new file that is still open must be idle before it is replicated. An upload over an unreliable
    /// link may pause for several seconds.
    public static final long UNFINISHED_NANOS = 20_000_000_000L;
    /// A new file that is never closed, such as a log file, is replicated after this time.
    public static final long UNFINISHED_LONGEST_NANOS = 60_000_000_000L;

    /// How programs have used the file at a path, according to the events.
    enum Use {
        /// No write to the file is known.
        NONE,
        /// The path was just created, possibly as a new hard link to a complete file.
        CREATED,
        /// The file was written to and has not been closed yet.
        OPEN,
        /// The file is open for writing and has never been replicated.
        UNFINISHED,
        /// The file was written to and then closed.
        CLOSED;

        boolean mayBeOpen() {
            return this == CREATED || this == OPEN || this == UNFINISHED;
        }

        boolean isWritten() {
            return this != NONE;
        }

        private Use then(Use next) {
            return next == NONE ? this : next;
        }
    }

    /// A path that is waiting for its scan.
    ///
    /// @param sequence the sequence number of the oldest unprocessed change hint for the path
    record DirtyPath(RelativePath path, long sequence, long firstNanos, long dueNanos, Use use)
            implements LocalChange.Unscanned {
        @Override
        public boolean mayBeOpen() {
            return use.mayBeOpen();
        }
    }

    private final Map<RelativePath, DirtyPath> byPath = new HashMap<>();
    private final PriorityQueue<DirtyPath> byDue =
            new PriorityQueue<>((a, b) -> Long.signum(a.dueNanos() - b.dueNanos()));
    private int heapBytes;

    /// Schedules an immediate scan of a path. There is one exception: if the file may still be open for writing
    /// and `use` is [Use#NONE], the scan keeps its scheduled time.
    void now(RelativePath path, long sequence, long nowNanos, Use use) {
        DirtyPath before = byPath.get(path);
        if (before != null
                && (before.dueNanos() - nowNanos <= 0
                        || (use == Use.NONE && before.use().mayBeOpen()))) {
            schedule(path, sequence, before.firstNanos(), before.dueNanos(), use);
        } else {
            schedule(path, sequence, nowNanos, nowNanos, use);
        }
    }

    /// Schedules a scan for when the path has had no event for [#SETTLE_NANOS], but no later than
    /// [#SETTLE_LONGEST_NANOS] after the first event.
    void whenSettled(RelativePath path, long sequence, long nowNanos, Use use) {
        DirtyPath before = byPath.get(path);
        long firstNanos = before == null ? nowNanos : before.firstNanos();
        long settledNanos = Math.min(nowNanos + SETTLE_NANOS, firstNanos + SETTLE_LONGEST_NANOS);
        if (before != null && before.dueNanos() - nowNanos <= 0) {
            schedule(path, sequence, firstNanos, before.dueNanos(), use);
        } else if (before == null || before.use() != Use.UNFINISHED) {
            schedule(path, sequence, firstNanos, settledNanos, use);
        } else if (sequence < before.sequence()) {
            // The lower sequence number means that this call retries a failed read. Schedule the retry soon,
            // because a `sync` barrier may be waiting for the read.
            schedule(path, sequence, firstNanos, settledNanos, Use.OPEN);
        } else {
            whenFinished(before, nowNanos);
        }
    }

    /// Schedules the scan of a new file that a program is still writing. The scan is due when the file is closed,
    /// or after [#UNFINISHED_NANOS] without a write. At the latest, it is due [#UNFINISHED_LONGEST_NANOS] after
    /// the file's first event.
    void whenFinished(DirtyPath file, long nowNanos) {
        // Round the time, so that writes in quick succession share one element of the priority queue.
        long stepNanos = nowNanos - Math.floorMod(nowNanos, SETTLE_LONGEST_NANOS);
        long dueNanos = Math.min(stepNanos + UNFINISHED_NANOS, file.firstNanos() + UNFINISHED_LONGEST_NANOS);
        schedule(file.path(), file.sequence(), file.firstNanos(), dueNanos, Use.UNFINISHED);
    }

    /// Schedules a scan of a path after a delay, unless a scan is already scheduled.
    void later(RelativePath path, long sequence, long nowNanos, long delayNanos, Use use) {
        DirtyPath before = byPath.get(path);
        if (before != null) {
            schedule(path, sequence, before.firstNanos(), before.dueNanos(), use);
        } else {
            schedule(path, sequence, nowNanos, nowNanos + delayNanos, use);
        }
    }

    /// Stops waiting for the close events of the files that match. Their scans are due within
    /// [#SETTLE_LONGEST_NANOS], which leaves time for an event that is merely late.
    void assumeClosed(Predicate<RelativePath> isClosed, long nowNanos) {
        for (DirtyPath file :
                byPath.values().stream().filter(DirtyPath::mayBeOpen).toList()) {
            if (isClosed.test(file.path())) {
                long dueNanos = nowNanos + Math.min(file.dueNanos() - nowNanos, SETTLE_LONGEST_NANOS);
                schedule(file.path(), file.sequence(), file.firstNanos(), dueNanos, Use.CLOSED);
            }
        }
    }

    /// Sets the time at which a path is scanned. The path keeps its lowest sequence number, so that a `sync`
    /// barrier keeps waiting for the path's oldest change.
    ///
    /// @param use [Use#NONE] if nothing new is known about the file
    private void schedule(RelativePath path, long sequence, long firstNanos, long dueNanos, Use use) {
        DirtyPath before = byPath.get(path);
        long first = before == null ? sequence : Math.min(before.sequence(), sequence);
        Use last =
                before == null || before.use() == Use.NONE ? use : before.use().then(use);
        DirtyPath dirty = new DirtyPath(path, first, firstNanos, dueNanos, last);
        if (!dirty.equals(before)) {
            byPath.put(path, dirty);
            byDue.add(dirty);
            heapBytes += before == null ? ENTRY_BYTES + path.ownHeapBytes() : 0;
        }
        if (byDue.size() > 2 * byPath.size() + OUTDATED_MAX) {
            byDue.removeIf(one -> !one.equals(byPath.get(one.path())));
        }
    }

    @Nullable
    DirtyPath remove(RelativePath path) {
        DirtyPath removed = byPath.remove(path);
        heapBytes -= removed == null ? 0 : ENTRY_BYTES + path.ownHeapBytes();
        return removed;
    }

    int heapBytes() {
        return heapBytes;
    }

    void checkInvariants() {
        Invariant.check(
                heapBytes
                        == byPath.keySet().stream()
                                .mapToInt(path -> ENTRY_BYTES + path.ownHeapBytes())
                                .sum(),
                "the waiting paths are counted",
                heapBytes);
        Invariant.check(new HashSet<>(byDue).containsAll(byPath.values()), "each path has a timer", byPath);
    }

    @Nullable
    DirtyPath get(RelativePath path) {
        return byPath.get(path);
    }

    boolean contains(RelativePath path) {
        return byPath.containsKey(path);
    }

    /// Returns whether a program may still be writing to the file.
    boolean mayBeOpen(RelativePath path) {
        DirtyPath dirty = byPath.get(path);
        return dirty != null && dirty.use().mayBeOpen();
    }

    void allNow(Subtree subtree, long nowNanos) {
        for (DirtyPath dirty : in(subtree).toList()) {
            now(dirty.path(), dirty.sequence(), nowNanos, dirty.use().mayBeOpen() ? Use.CLOSED : Use.NONE);
        }
    }

    /// Removes and returns up to `limit` paths that are due for a scan.
    List<DirtyPath> take(long nowNanos, int limit) {
        List<DirtyPath> due = new ArrayList<>();
        while (due.size() < limit && !byDue.isEmpty() && byDue.peek().dueNanos() - nowNanos <= 0) {
            DirtyPath dirty = byDue.poll();
            if (dirty.equals(byPath.get(dirty.path()))) {
                remove(dirty.path());
                due.add(dirty);
            }
        }
        return due;
    }

    /// Returns the nanoseconds until the next path is due for a scan, or [Long#MAX_VALUE] if no path is waiting.
    long untilDue(long nowNanos) {
        while (!byDue.isEmpty() && !byDue.peek().equals(byPath.get(byDue.peek().path()))) {
            byDue.poll();
        }
        return byDue.isEmpty() ? Long.MAX_VALUE : Math.max(0, byDue.peek().dueNanos() - nowNanos);
    }

    long oldestSequence(Subtree subtree) {
        return in(subtree).mapToLong(DirtyPath::sequence).min().orElse(Long.MAX_VALUE);
    }

    private Stream<DirtyPath> in(Subtree subtree) {
        return byPath.values().stream().filter(dirty -> subtree.contains(dirty.path()));
    }

    int size() {
        return byPath.size();
    }

    List<RelativePath> some(int limit) {
        return byPath.keySet().stream().limit(limit).toList();
    }
}
