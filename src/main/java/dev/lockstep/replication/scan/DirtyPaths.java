package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Debounces hints: the paths that may differ from the folder index, and when to compare them. Times are nanoseconds
/// of a monotonic clock. Owned by the control loop.
///
/// Every path keeps the sequence number of its first hint; barriers wait for these numbers.
public final class DirtyPaths {
    /// Beyond this, hints stay in their queue.
    static final int PATHS_MAX = 20_000;

    public static final long SETTLE_NANOS = 200_000_000;
    public static final long SETTLE_LONGEST_NANOS = 2_000_000_000;
    /// An upload over a bad line may pause for some seconds.
    public static final long UNFINISHED_NANOS = 20_000_000_000L;
    /// A new file that is never closed, such as a log, is replicated after this time.
    public static final long UNFINISHED_LONGEST_NANOS = 60_000_000_000L;

    /// How programs used the file at a path, according to events.
    enum Use {
        /// No write is known.
        NONE,
        /// Created, perhaps as another name of a complete file.
        CREATED,
        /// Written to and not closed.
        OPEN,
        /// Open, and new to the cluster.
        UNFINISHED,
        /// Written to and closed.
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

    /// @param sequence of the first hint that is not handled yet
    record DirtyPath(RelativePath path, long sequence, long firstNanos, long dueNanos, Use use) {}

    private final Map<RelativePath, DirtyPath> byPath = new HashMap<>();
    private final PriorityQueue<DirtyPath> byDue =
            new PriorityQueue<>((a, b) -> Long.signum(a.dueNanos() - b.dueNanos()));

    /// Makes a path due at once. But a file that may still be open for writing keeps its time, unless `use` says
    /// that the program has finished.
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

    /// Makes a path due after the settle time without further hints, but not later than the longest settle time
    /// after the first.
    void whenSettled(RelativePath path, long sequence, long nowNanos, Use use) {
        DirtyPath before = byPath.get(path);
        long firstNanos = before == null ? nowNanos : before.firstNanos();
        long settledNanos = Math.min(nowNanos + SETTLE_NANOS, firstNanos + SETTLE_LONGEST_NANOS);
        if (before != null && before.dueNanos() - nowNanos <= 0) {
            schedule(path, sequence, firstNanos, before.dueNanos(), use);
        } else if (before == null || before.use() != Use.UNFINISHED) {
            schedule(path, sequence, firstNanos, settledNanos, use);
        } else if (sequence < before.sequence()) {
            // A read for an older hint has failed. A barrier may wait for that hint, so it is compared again soon.
            schedule(path, sequence, firstNanos, settledNanos, Use.OPEN);
        } else {
            whenFinished(before, nowNanos);
        }
    }

    /// Makes a file due when it is closed, or after [#UNFINISHED_NANOS] without further writes, but not later
    /// than [#UNFINISHED_LONGEST_NANOS] after the first hint.
    void whenFinished(DirtyPath file, long nowNanos) {
        // Rounded, so that not every single write is queued.
        long stepNanos = nowNanos - Math.floorMod(nowNanos, SETTLE_LONGEST_NANOS);
        long dueNanos = Math.min(stepNanos + UNFINISHED_NANOS, file.firstNanos() + UNFINISHED_LONGEST_NANOS);
        schedule(file.path(), file.sequence(), file.firstNanos(), dueNanos, Use.UNFINISHED);
    }

    /// Makes a path due after a delay, unless it has a time already.
    void later(RelativePath path, long sequence, long nowNanos, long delayNanos, Use use) {
        DirtyPath before = byPath.get(path);
        if (before != null) {
            schedule(path, sequence, before.firstNanos(), before.dueNanos(), use);
        } else {
            schedule(path, sequence, nowNanos, nowNanos + delayNanos, use);
        }
    }

    /// Keeps the lower sequence number: a barrier that waits for the older hint must not pass.
    ///
    /// @param use [Use#NONE] if nothing new is known
    private void schedule(RelativePath path, long sequence, long firstNanos, long dueNanos, Use use) {
        DirtyPath before = byPath.get(path);
        long first = before == null ? sequence : Math.min(before.sequence(), sequence);
        Use last =
                before == null || before.use() == Use.NONE ? use : before.use().then(use);
        DirtyPath dirty = new DirtyPath(path, first, firstNanos, dueNanos, last);
        if (!dirty.equals(before)) {
            byPath.put(path, dirty);
            byDue.add(dirty);
        }
    }

    @Nullable
    DirtyPath remove(RelativePath path) {
        return byPath.remove(path);
    }

    boolean contains(RelativePath path) {
        return byPath.containsKey(path);
    }

    /// Whether a program may still be writing to the file.
    boolean mayBeOpen(RelativePath path) {
        DirtyPath dirty = byPath.get(path);
        return dirty != null && dirty.use().mayBeOpen();
    }

    void allNow(Subtree subtree, long nowNanos) {
        for (DirtyPath dirty : in(subtree).toList()) {
            now(dirty.path(), dirty.sequence(), nowNanos, dirty.use().mayBeOpen() ? Use.CLOSED : Use.NONE);
        }
    }

    /// Removes up to `limit` due paths.
    List<DirtyPath> take(long nowNanos, int limit) {
        List<DirtyPath> due = new ArrayList<>();
        while (due.size() < limit && !byDue.isEmpty() && byDue.peek().dueNanos() - nowNanos <= 0) {
            DirtyPath dirty = byDue.poll();
            if (byPath.remove(dirty.path(), dirty)) {
                due.add(dirty);
            }
        }
        return due;
    }

    /// Nanoseconds until the next path is due, [Long#MAX_VALUE] if none is.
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
