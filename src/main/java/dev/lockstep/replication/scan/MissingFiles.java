package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.scan.observed.DeletionGuard;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.watch.Hint;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Classifies the files that a scan does not find. A user may have moved or deleted such a file, and the event
/// may still be in the kernel's queue. Only files that disappeared without an event are reported to the
/// [DeletionGuard]. Only the control loop uses this class.
final class MissingFiles {
    /// The maximum time to wait for outstanding events. The limit is needed because in some folders files
    /// disappear continuously.
    private static final long AWAITING_NANOS_MAX = 100_000_000;

    private final ObservedFolder folder;
    private final Hints hints;
    private final Observation observation;
    private final DeletionGuard guard;
    private final Walk walk;
    private final LongSupplier clock;
    private final Consumer<Runnable> drain;
    private final Consumer<Hint> take;

    /// The replicated files that a full scan has found missing without an event.
    private final SpillingSet<Inode> missed;
    /// The missing files that had a deletion event or were already classified. This set is used only while
    /// [#wasUnwatched] is true. Every other missing file is then suspicious, whether or not the full scan was the
    /// first to find it missing.
    private final SpillingSet<Inode> explained;
    /// Counts the missing files after a scan; null while no counting is in progress.
    private @Nullable MissingCount counting;

    private boolean isFolderScanned;
    /// Whether a flush of the kernel's inotify queue is in progress.
    private boolean isAwaiting;
    private boolean wasAwaiting;
    /// The last time at which this class was not waiting for inotify events.
    private long quietNanos;
    /// Whether the folder was unwatched for some time, for example before the node started, and has not been
    /// scanned completely since.
    private boolean wasUnwatched = true;
    /// Whether the current full scan was started because events were lost.
    private boolean areEventsLost;

    /// @param drain flushes the inotify queue, and then runs the given task in the control loop
    /// @param take processes one element of `hints`
    MissingFiles(
            ObservedFolder folder,
            Hints hints,
            Walk walk,
            LongSupplier clock,
            Consumer<Runnable> drain,
            Consumer<Hint> take) {
        this.folder = folder;
        this.missed = folder.observation().bounds().inodes();
        this.explained = folder.observation().bounds().inodes();
        this.hints = hints;
        this.observation = folder.observation();
        this.guard = folder.guard();
        this.walk = walk;
        this.clock = clock;
        this.drain = drain;
        this.take = take;
    }

    void unwatched() {
        if (!wasUnwatched) {
            observation.missing().forEachRemaining(explained::add);
        }
        wasUnwatched = true;
    }

    boolean wasUnwatched() {
        return wasUnwatched;
    }

    void eventsLost() {
        areEventsLost = true;
    }

    /// Makes the deletion guard check the folder again. Call this when the folder itself was moved, unmounted or
    /// replaced.
    void folderGone() {
        boolean _ = guard.checkForDeletion();
    }

    void folderScanBegins() {
        isFolderScanned = true;
        counting = null;
    }

    /// Records that a scan did not find a file, although no event has reported its deletion.
    void missed(Inode file) {
        missed.add(file);
    }

    /// Records that an event has reported the deletion of the path, so that the missing file is not suspicious.
    void deleted(RelativePath path) {
        Inode file = wasUnwatched || !missed.isEmpty() ? observation.recordedAt(path) : null;
        if (file != null) {
            missed.remove(file);
        }
        if (wasUnwatched && file != null) {
            explained.add(file);
        }
    }

    /// Flushes the kernel's inotify queue in two cases. If a file is missing, a queued event may show that the
    /// file was only moved. After a full scan, the events of a large deletion may still be queued.
    void step() {
        count();
        boolean isScanned = isFolderScanned && !walk.isUnderWay() && !isCounting();
        if (!isAwaiting && (observation.takeMissed() || isScanned)) {
            isAwaiting = true;
            drain.accept(() -> eventsArrived(isScanned));
        }
        quietNanos = isAwaiting && wasAwaiting ? quietNanos : clock.getAsLong();
        wasAwaiting = isAwaiting;
        areEventsLost &= walk.isUnderWay() || isFolderScanned;
    }

    /// Returns whether the wait for the deletion or rename events of missing files is over.
    boolean areEventsHandled() {
        return !isFolderScanned && (!isAwaiting || clock.getAsLong() - quietNanos > AWAITING_NANOS_MAX);
    }

    private void eventsArrived(boolean isScanned) {
        hints.take(Integer.MAX_VALUE).forEach(take);
        isAwaiting = false;
        if (isScanned) {
            startCounting();
        }
    }

    private void startCounting() {
        boolean isAnyLost = areEventsLost || hints.isFull();
        if (isAnyLost && !wasUnwatched && guard.missing() == 0) {
            // The files were deleted while the folder was being watched. Only their events were lost, so they do
            // not count as suspicious.
            missed.clear();
        }
        counting = new MissingCount(folder, missed, explained, wasUnwatched);
        count();
    }

    boolean isCounting() {
        return counting != null;
    }

    private void count() {
        if (counting != null) {
            counting.step().ifPresent(this::counted);
        }
    }

    private void counted(long gone) {
        counting = null;
        guard.scanned(gone);
        if (guard.missing() == 0) {
            missed.clear();
        }
        isFolderScanned &= walk.isUnderWay();
        wasUnwatched &= walk.isUnderWay();
        if (!wasUnwatched) {
            explained.clear();
        }
    }
}
