package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.HashSet;
import java.util.Set;

/// Directories that were moved away a moment ago. Updates of plug-ins move the new directory to the same name next.
/// Renames and deletions wait for that, and for the files in the new one, so that other nodes exchange two complete
/// directories in one step. Owned by the control loop.
final class Replacements {
    /// Longer than a shell takes from one `mv` to the next.
    private static final long SUCCESSOR_NANOS = 50_000_000;
    private static final long FILES_NANOS_MAX = 3_000_000_000L;

    private final Observation observation;
    private final Set<Inode> moved = new HashSet<>();
    private long sinceNanos;

    Replacements(Observation observation) {
        this.observation = observation;
    }

    /// Further renames do not prolong the wait.
    void movedAway(RelativePath path, long nowNanos) {
        Inode inode = observation.recordedAt(path);
        if (inode != null && observation.isRecordedDirectory(inode)) {
            sinceNanos = moved.isEmpty() ? nowNanos : sinceNanos;
            moved.add(inode);
        }
    }

    boolean isAnyAwaited(long nowNanos) {
        if (nowNanos - sinceNanos >= SUCCESSOR_NANOS) {
            moved.removeIf(one -> nowNanos - sinceNanos >= FILES_NANOS_MAX || !observation.isDiffering(one));
            return moved.stream().anyMatch(observation::hasIncompleteSuccessor);
        }
        return !moved.isEmpty();
    }

    /// Nanoseconds until the wait may end by itself, [Long#MAX_VALUE] if there is none.
    long restNanos(long nowNanos) {
        return moved.isEmpty() ? Long.MAX_VALUE : SUCCESSOR_NANOS - (nowNanos - sinceNanos) % SUCCESSOR_NANOS;
    }
}
