package dev.lockstep.replication.replica.core;

import static dev.lockstep.replication.replica.core.RemoteChange.Suspended.AWAITING_DIRECTORY;
import static dev.lockstep.replication.replica.core.RemoteChange.Suspended.REMOVING;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.scan.observed.HeapBounds;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/// Delays the removal of files while another node is deleting their directory in a series of commits. The files
/// stay in the folder until the directory itself is deleted, so that the whole directory can be removed at once.
/// Only the control loop uses this class.
public final class DeletedEntries {
    /// How long files stay in the folder after the latest commit that deletes files from their directory. The
    /// delay is limited because the deletion of the directory itself may be rejected, or may never be proposed.
    private static final long DELAY_NANOS = 1_000_000_000;

    /// The delay for a large tree, whose node is busy.
    private static final long LARGE_DELAY_NANOS = 5 * DELAY_NANOS;

    private final IncomingChanges incoming;
    private final FolderIndex index;
    private final HeapBounds bounds;
    private final Set<EntryId> directories = new HashSet<>();

    /// The deleted directories whose parents still exist.
    private final Deque<EntryId> tops = new ArrayDeque<>();

    private long untilNanos;
    private long lastIndex;

    /// The number of delayed entries that are still in the folder, and whether some did not fit into the window.
    private long delayed;
    private boolean hasUnlisted;

    DeletedEntries(IncomingChanges incoming, FolderIndex index, HeapBounds bounds) {
        this.incoming = incoming;
        this.index = index;
        this.bounds = bounds;
    }

    /// Starts delaying the removal of files if the commit is part of deleting a directory. Ends the delay once
    /// all such directories are deleted. Call this for every commit from another node.
    void take(Applied commit, long nowNanos) {
        Predicate<EntryId> isDeleted =
                id -> commit.touched().contains(id) && !commit.entries().containsKey(id);
        List<EntryId> ended = directories.stream().filter(isDeleted).toList();
        directories.addAll(commit.emptied());
        if (!commit.emptied().isEmpty() || (!ended.isEmpty() && isLarge())) {
            ended.stream().filter(this::isTop).forEach(tops::add);
            commit.touched().stream().filter(isDeleted).forEach(this::delay);
            untilNanos = nowNanos + (isLarge() ? LARGE_DELAY_NANOS : DELAY_NANOS);
            lastIndex = commit.logIndex();
        }
        ended.forEach(directories::remove);
        if (!ended.isEmpty() && directories.isEmpty() && nextTree().isEmpty()) {
            untilNanos = nowNanos;
        }
    }

    private boolean isTop(EntryId directory) {
        IndexRecord record = index.main(directory);
        IndexRecord parent =
                record == null ? null : index.record(record.diskName().directory());
        return record != null && (parent == null || !directories.contains(parent.id()));
    }

    /// Beyond the size of the window, entries are only counted. The oldest ones keep the folder from counting as
    /// up to date.
    private void delay(EntryId id) {
        delayed++;
        if (incoming.awaitingDirectory() < bounds.filesMax() || incoming.indexBefore(id) < lastIndex) {
            incoming.suspend(id, AWAITING_DIRECTORY);
        } else {
            incoming.finished(id);
            hasUnlisted = true;
        }
    }

    /// Returns whether too many entries are delayed for one turn.
    private boolean isLarge() {
        return delayed > 4L * bounds.sliceMax();
    }

    public boolean hasUnlisted() {
        return hasUnlisted;
    }

    /// Returns the next large tree that is completely deleted. The caller has to report [#removed] or [#giveUp].
    public Optional<EntryId> nextTree() {
        return Optional.ofNullable(directories.isEmpty() && isLarge() ? tops.peekFirst() : null);
    }

    /// Returns the log index of the last delayed deletion.
    public long lastIndex() {
        return lastIndex;
    }

    /// Keeps delaying the files, because their tree is being checked.
    public void extend(long nowNanos) {
        untilNanos = nowNanos + LARGE_DELAY_NANOS;
    }

    /// Records that the [#nextTree] has left the folder with this many entries.
    public void removed(long entries, long nowNanos) {
        tops.removeFirst();
        delayed -= entries;
        hasUnlisted &= delayed != 0;
        for (EntryId id : hasUnlisted ? Set.<EntryId>of() : incoming.inState(AWAITING_DIRECTORY::equals)) {
            IndexRecord record = delayed == 0 ? null : index.main(id);
            if (record == null || index.path(record) == null) {
                incoming.suspend(id, REMOVING);
            }
        }
        untilNanos = nextTree().isEmpty() ? nowNanos : untilNanos;
    }

    /// Leaves the delayed files to the plans.
    public void giveUp(long nowNanos) {
        tops.clear();
        untilNanos = nowNanos;
    }

    /// Records that all removed trees have been moved to the history.
    public void emptied() {
        for (EntryId id : incoming.inState(REMOVING::equals)) {
            if (index.of(id).isEmpty()) {
                incoming.finished(id);
            } else {
                boolean _ = incoming.resume(id, REMOVING);
            }
        }
    }

    /// Returns the nanoseconds until the delayed files may be removed; [Long#MAX_VALUE] if there are no such
    /// files.
    long restNanos(long nowNanos) {
        return delayed == 0 && incoming.awaitingDirectory() == 0 ? Long.MAX_VALUE : Math.max(0, untilNanos - nowNanos);
    }

    /// Allows the delayed files to be removed once the delay has ended.
    ///
    /// @return whether a comparison with the catalog has to find the entries that were only counted
    boolean release(long nowNanos) {
        if (restNanos(nowNanos) > 0) {
            return false;
        }
        incoming.inState(AWAITING_DIRECTORY::equals).forEach(id -> incoming.resume(id, AWAITING_DIRECTORY));
        boolean wasUnlisted = hasUnlisted;
        directories.clear();
        tops.clear();
        delayed = 0;
        hasUnlisted = false;
        return wasUnlisted;
    }
}
