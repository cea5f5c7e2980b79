package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Applied;
import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;

/// Entries of a directory that another node is deleting, in many commits. They stay in the folder until the directory
/// itself is deleted, so that it can leave as a whole. Owned by the control loop.
public final class DeletedEntries {
    /// After the last of these commits. The deletion of the directory may be overruled, or never come.
    private static final long PATIENCE_NANOS = 1_000_000_000;

    private final Set<EntryId> held = new HashSet<>();
    private final Set<EntryId> directories = new HashSet<>();
    private long untilNanos;

    /// Takes each commit of another node.
    public void take(Applied commit, long nowNanos) {
        boolean isOver = directories.removeIf(
                id -> commit.touched().contains(id) && !commit.entries().containsKey(id));
        if (!commit.emptied().isEmpty()) {
            directories.addAll(commit.emptied());
            commit.touched().stream()
                    .filter(id -> !commit.entries().containsKey(id))
                    .forEach(held::add);
            untilNanos = nowNanos + PATIENCE_NANOS;
        }
        if (isOver && directories.isEmpty()) {
            untilNanos = nowNanos;
        }
    }

    public Set<EntryId> held() {
        return held;
    }

    /// Nanoseconds until [#release] has entries, [Long#MAX_VALUE] if none is held.
    public long restNanos(long nowNanos) {
        return held.isEmpty() ? Long.MAX_VALUE : isFull() ? 0 : Math.max(0, untilNanos - nowNanos);
    }

    private boolean isFull() {
        return held.size() >= Backlog.ADMITTED_CHANGES_MAX;
    }

    /// Ends the wait if it is time. Of a tree that is too large for one plan, the deleted subdirectories leave first.
    ///
    /// @param directory of a file; a directory itself
    void release(long nowNanos, UnaryOperator<EntryId> directory) {
        if (restNanos(nowNanos) > 0) {
            return;
        }
        Set<EntryId> released = new HashSet<>(held);
        if (untilNanos - nowNanos > 0) {
            released.removeIf(entry -> !held.contains(directory.apply(entry)));
        }
        if (released.size() < held.size() / 4) {
            released.addAll(held);
        }
        held.removeAll(released);
        if (held.isEmpty()) {
            directories.clear();
        }
    }
}
