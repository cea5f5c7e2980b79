package dev.lockstep.replication.replica.core;

import static dev.lockstep.replication.replica.core.RemoteChange.Suspended.AWAITING_DIRECTORY;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Applied;
import java.util.HashSet;
import java.util.Set;
import java.util.function.UnaryOperator;

/// Delays the removal of files while another node is deleting their directory in a series of commits. The files
/// stay in the folder until the directory itself is deleted, so that the whole directory can be removed at once.
/// Only the control loop uses this class.
final class DeletedEntries {
    /// How long files stay in the folder after the latest commit that deletes files from their directory. The
    /// delay is limited because the deletion of the directory itself may be rejected, or may never be proposed.
    private static final long DELAY_NANOS = 1_000_000_000;

    private final IncomingChanges incoming;
    private final Set<EntryId> directories = new HashSet<>();
    private long untilNanos;

    DeletedEntries(IncomingChanges incoming) {
        this.incoming = incoming;
    }

    /// Starts delaying the removal of files if the commit is part of deleting a directory. Ends the delay once
    /// all such directories are deleted. Call this for every commit from another node.
    void take(Applied commit, long nowNanos) {
        boolean isOver = directories.removeIf(
                id -> commit.touched().contains(id) && !commit.entries().containsKey(id));
        if (!commit.emptied().isEmpty()) {
            directories.addAll(commit.emptied());
            commit.touched().stream()
                    .filter(id -> !commit.entries().containsKey(id))
                    .forEach(id -> incoming.suspend(id, AWAITING_DIRECTORY));
            untilNanos = nowNanos + DELAY_NANOS;
        }
        if (isOver && directories.isEmpty()) {
            untilNanos = nowNanos;
        }
    }

    /// Returns the nanoseconds until the delayed files may be removed; [Long#MAX_VALUE] if there are no such
    /// files.
    long restNanos(long nowNanos) {
        int held = incoming.awaitingDirectory();
        return held == 0
                ? Long.MAX_VALUE
                : held >= Backlog.ADMITTED_CHANGES_MAX ? 0 : Math.max(0, untilNanos - nowNanos);
    }

    /// Allows the delayed files to be removed once the delay has ended. If too many files accumulate before then,
    /// the files in subdirectories that are already deleted are released first.
    ///
    /// @param directory maps a file to its parent directory, and a directory to itself
    void release(long nowNanos, UnaryOperator<EntryId> directory) {
        if (restNanos(nowNanos) > 0) {
            return;
        }
        Set<EntryId> held = incoming.inState(AWAITING_DIRECTORY::equals);
        Set<EntryId> released = new HashSet<>(held);
        if (untilNanos - nowNanos > 0) {
            released.removeIf(entry -> !held.contains(directory.apply(entry)));
        }
        if (released.size() < held.size() / 4) {
            released.addAll(held);
        }
        released.forEach(id -> incoming.resume(id, AWAITING_DIRECTORY));
        if (incoming.awaitingDirectory() == 0) {
            directories.clear();
        }
    }
}
