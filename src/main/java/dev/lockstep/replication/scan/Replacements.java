package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.HashSet;
import java.util.Set;

/// Detects that a directory is being replaced by two renames. For example, a plug-in update moves the old
/// directory away and then moves the new directory to the same name.
///
/// After a directory is moved away, this node delays proposing renames and deletions. It waits for the second
/// rename and for the files in the new directory. Other nodes can then exchange two complete directories in one
/// step. Only the control loop uses this class.
final class Replacements {
    /// How long to wait for the second rename. This is longer than a shell needs between two `mv` commands.
    private static final long SUCCESSOR_NANOS = 50_000_000;
    private static final long FILES_NANOS_MAX = 3_000_000_000L;

    private final Observation observation;
    private final Set<Inode> moved = new HashSet<>();
    private long sinceNanos;

    Replacements(Observation observation) {
        this.observation = observation;
    }

    /// Starts waiting for a replacement if the path was a replicated directory. Further renames do not extend the
    /// waiting time.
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

    /// Returns the nanoseconds until the next check for a timeout, or [Long#MAX_VALUE] if no replacement
    /// directory is expected.
    long restNanos(long nowNanos) {
        return moved.isEmpty() ? Long.MAX_VALUE : SUCCESSOR_NANOS - (nowNanos - sinceNanos) % SUCCESSOR_NANOS;
    }
}
