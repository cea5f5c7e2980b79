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
    /// While [#wasUnwatched] is true, the missing files that had an event or were classified earlier. All other
    /// missing files count, even if they were found missing before the full scan reached them.
    private final SpillingSet<Inode> explained;
    /// The count that is in progress after a scan; null at all other times.
    private @Nullable MissingCount counting;

    private boolean isFolderScanned;
    /// Whether a drain of the watch is in progress.
    private boolean isAwaiting;
    private boolean wasAwaiting;
    /// The last time at which no events were outstanding.
    private long quietNanos;
    /// Whether the folder was unwatched for some time, for example before the node started, and has not been
    /// scanned completely since.
    private boolean wasUnwatched = true;
    /// Whether the current full scan was started because events were lost.
    private boolean areEventsLost;

    /// @param drain runs a task in the control loop once `hints` contains the hints for all earlier changes
    /// @param take handles one of those hints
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

    /// Handles the loss of the folder itself, by making the deletion guard update its reason for halting.
    void folderGone() {
        boolean _ = guard.checkForDeletion();
    }

    void folderScanBegins() {
        isFolderScanned = true;
        counting = null;
    }

    /// Records that a scan did not find a file, although the file had no event.
    void missed(Inode file) {
        missed.add(file);
    }

    /// Records a deletion event, which explains why the file at the path is missing.
    void deleted(RelativePath path) {
        Inode file = wasUnwatched || !missed.isEmpty() ? observation.recordedAt(path) : null;
        if (file != null) {
            missed.remove(file);
        }
        if (wasUnwatched && file != null) {
            explained.add(file);
        }
    }

    /// Drains the watch if a file is missing, because an outstanding event may show that the file was moved. Also
    /// drains the watch after a full scan, because the scan may be ahead of the events of a large deletion.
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

    /// Returns whether no further event is expected that could explain a missing file.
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
