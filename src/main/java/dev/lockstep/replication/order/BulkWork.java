package dev.lockstep.replication.order;

import dev.lockstep.base.model.RelativePath;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/// Finds the directories in which bulk work is going on, by counting the recent changes in each subtree. The result
/// is a fact for [OrderRules], and tells each stage which changes to look at first. Not thread-safe.
///
/// A directory with many changes below it is busy, unless most of the latest ones are in a subdirectory that has many
/// changes itself. A copy to `site/releases` therefore makes neither `site` nor `site/uploads` busy.
public final class BulkWork {
    /// The number of changes that counts as bulk work.
    public static final int CHANGES_MIN = 1024;

    /// A directory is examined this many times for each [#CHANGES_MIN] changes.
    private static final int PARTS = 16;

    /// The last changes of a burst follow the last examination within this time.
    private static final long GRACE_NANOS = 500_000_000;

    private static final int COUNTERS_MAX = 2048;
    private static final int BUSY_MAX = 256;

    private final int changesMin;
    private final Map<RelativePath, Counter> counters = new HashMap<>();

    /// The last time at which a whole subtree was busy, or only the files directly in a directory.
    private final SequencedMap<RelativePath, Long> busyTrees = new LinkedHashMap<>();

    private final SequencedMap<RelativePath, Long> busyDirectories = new LinkedHashMap<>();
    private long changes;
    private long firstNanos;
    private long examinedNanos;

    private static final class Counter {
        private long total;

        /// Of the changes since the last examination, those in the directory itself and those in small
        /// subdirectories.
        private int direct;
        private int scattered;
    }

    /// @param changesMin is [#CHANGES_MIN], unless a test lowers it
    public BulkWork(int changesMin) {
        this.changesMin = Math.max(2, changesMin);
    }

    public void count(RelativePath path, long nowNanos) {
        if (changes == 0 || nowNanos - examinedNanos > OrderRules.OVERTAKE_AFTER_NANOS) {
            counters.clear();
            changes = 0;
            firstNanos = nowNanos;
        }
        int part = Math.ceilDiv(changesMin, PARTS);
        examinedNanos = changes++ % part == 0 ? nowNanos : examinedNanos;
        long below = 0;
        for (RelativePath at = path; !at.isRoot(); at = at.parent()) {
            Counter counter = counters.computeIfAbsent(at.parent(), _ -> new Counter());
            counter.direct += below == 0 ? 1 : 0;
            counter.scattered += below > 0 && below <= changesMin / 2 ? 1 : 0;
            below = ++counter.total;
            if (below % part == 0) {
                examine(at.parent(), counter, part, nowNanos);
            }
        }
        if (counters.size() > COUNTERS_MAX) {
            boolean _ = counters.values().removeIf(counter -> counter.total < part);
            if (counters.size() > COUNTERS_MAX / 2) {
                counters.clear();
            }
        }
    }

    private void examine(RelativePath directory, Counter counter, int part, long nowNanos) {
        if (changes >= changesMin
                && counter.total > changesMin / 2 + part
                && 2 * (counter.direct + counter.scattered) > part) {
            SequencedMap<RelativePath, Long> busy = 4 * counter.scattered > part ? busyTrees : busyDirectories;
            busy.putLast(directory, nowNanos);
            if (busy.size() > BUSY_MAX) {
                busy.pollFirstEntry();
            }
        }
        counter.direct = 0;
        counter.scattered = 0;
    }

    /// Returns whether a change is part of bulk work. A later save in the same tree is not.
    ///
    /// @param countedNanos the time at which the change was counted
    public boolean contains(RelativePath path, long countedNanos) {
        for (RelativePath at = path; !busyTrees.isEmpty() && !at.isRoot(); at = at.parent()) {
            if (isBusy(busyTrees.get(at.parent()), countedNanos)) {
                return true;
            }
        }
        return isBusy(busyDirectories.get(path.parent()), countedNanos);
    }

    private static boolean isBusy(@Nullable Long lastNanos, long nanos) {
        return lastNanos != null && nanos - lastNanos < GRACE_NANOS;
    }

    /// Returns the time at which the current changes began to arrive, if there have been [#CHANGES_MIN] of them.
    public OptionalLong sinceNanos() {
        return changes >= CHANGES_MIN ? OptionalLong.of(firstNanos) : OptionalLong.empty();
    }
}
