package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.compare.LargeReads;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.watch.RecentPaths;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// Processes the rename of a replicated directory without rescanning everything below the directory. The folder
/// index refers to a file by the inode of its parent directory, so the index records of those files remain valid.
/// Only the scans that may have raced with the rename are repeated: see [RecentPaths]. Only the control loop uses
/// this class.
final class DirectoryRenames {
    private static final long DRAIN_EVERY_NANOS = 250_000_000;

    private final ObservedFolder folder;
    private final CloseOrder order;
    private final LargeReads largeReads;
    private final LongSupplier clock;
    private final RecentPaths recent = new RecentPaths();
    /// All inotify events from before this time have been processed.
    private long handledNanos;

    private long requestedNanos;
    /// The number of the pending flush of the kernel's inotify queue, or 0 if no flush is pending. The flush was
    /// requested at `requestedNanos`.
    private long drain;

    DirectoryRenames(ObservedFolder folder, CloseOrder order, LargeReads largeReads, LongSupplier clock) {
        this.folder = folder;
        this.order = order;
        this.largeReads = largeReads;
        this.clock = clock;
        this.handledNanos = clock.getAsLong();
        this.requestedNanos = handledNanos;
    }

    /// Remembers that a path was scanned. Call this for each scanned path.
    void compared(RelativePath path) {
        recent.add(new RecentPaths.Look(path.parent(), false), clock.getAsLong());
    }

    /// Remembers that a directory was listed. Call this both before and after listing the directory.
    void visited(Walk.Visit visit) {
        if (visit.levels() > 0) {
            recent.add(new RecentPaths.Look(visit.path(), visit.levels() == Walk.ALL_LEVELS), clock.getAsLong());
        }
    }

    /// Flushes the kernel's inotify queue from time to time, and forgets the recent scans that can no longer have
    /// raced with a rename.
    void step() {
        if (restNanos() == 0) {
            requestedNanos = clock.getAsLong();
            drain = order.drains().next();
        }
        if (drain > order.drains().lastTaken()) {
            order.drains().request();
        }
        if (drain > 0 && drain <= order.drains().lastTaken()) {
            handledNanos = requestedNanos;
            drain = 0;
        }
        recent.forgetBefore(handledNanos, clock.getAsLong());
    }

    /// Returns the nanoseconds until the inotify queue has to be flushed again, or [Long#MAX_VALUE] if no flush
    /// is needed.
    long restNanos() {
        return drain == 0 && recent.isAnySince(handledNanos)
                ? Math.max(0, requestedNanos + DRAIN_EVERY_NANOS - clock.getAsLong())
                : Long.MAX_VALUE;
    }

    /// Returns the directories that have to be listed again after a rename. Returns an empty optional if
    /// everything below the new name has to be scanned.
    Optional<List<RecentPaths.Look>> toRepeat(RelativePath from, RelativePath to) {
        int pending = order.dirty().size()
                + order.queue().size()
                + order.walk().size()
                + largeReads.paths().size();
        if (pending > RecentPaths.PATHS_MAX
                || !order.queue().isAllOnHeap()
                || !isKnownDirectory(from, to)
                || folder.root().disks().isAnyBelow(from)
                || folder.rules().dependOn(from, to)
                || order.walk().oldestSequence(from, true) != Long.MAX_VALUE) {
            return Optional.empty();
        }
        Stream.of(
                        order.dirty().some(pending).stream(),
                        order.queue().onHeap().map(ScanQueue.Queued::path),
                        largeReads.paths().stream())
                .flatMap(paths -> paths)
                .filter(path -> !path.isRoot() && path.startsWith(from))
                .forEach(this::compared);
        recent.forgetBefore(handledNanos, clock.getAsLong());
        return recent.afterRename(from, to);
    }

    /// Returns whether the earlier scan results for the directory at `to` are still valid. They are valid if the
    /// directory was last scanned at `from`, or if this node made the rename itself. They are not valid if a scan
    /// has found the directory missing in the meantime, because they may have been discarded.
    ///
    /// They are also incomplete if the directory has taken the name of another replicated directory. This node may
    /// have written a new file for that directory just after the rename. The file is then in the wrong directory,
    /// and no event reports it (see [dev.lockstep.replication.watch.Echo]).
    private boolean isKnownDirectory(RelativePath from, RelativePath to) {
        Observation observation = folder.observation();
        Inode renamed = observation.recordedAt(from);
        Inode placed = observation.recordedAt(to);
        if (!(renamed != null && observation.isRecordedDirectory(renamed))
                && !(placed != null && observation.isRecordedDirectory(placed))) {
            return false;
        }
        Stamp stamp = folder.stat(to);
        Item item = stamp == null || stamp.kind() != Kind.DIRECTORY
                ? null
                : observation.item(Inode.of(stamp, new DiskName(Inode.ROOT, to.name())));
        return item != null
                && !observation.isDiffering(item.inode())
                && item.inode().equals(placed == null ? renamed : placed);
    }
}
