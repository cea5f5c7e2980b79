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

/// Judges files that a scan does not find. They may have been moved, or deleted by somebody, with events that are still
/// on their way; only the others count for the [DeletionGuard]. Owned by the control loop.
final class MissingFiles {
    /// Waits no longer for events: in some folders files go missing all the time.
    private static final long AWAITING_NANOS_MAX = 100_000_000;

    private final ObservedFolder folder;
    private final Hints hints;
    private final Observation observation;
    private final DeletionGuard guard;
    private final Walk walk;
    private final LongSupplier clock;
    private final Consumer<Runnable> drain;
    private final Consumer<Hint> take;

    /// Recorded files that a scan of the folder found missing without an event.
    private final SpillingSet<Inode> missed;
    /// While [#wasUnwatched], the missing files that had an event or were judged before. All others count, whichever
    /// comparison has found them missing: it may have come before the scan.
    private final SpillingSet<Inode> explained;
    /// Null unless the missing files are being counted after a scan.
    private @Nullable MissingCount counting;

    private boolean isFolderScanned;
    /// Whether events are outstanding.
    private boolean isAwaiting;
    private boolean wasAwaiting;
    /// The last time at which no events were outstanding.
    private long quietNanos;
    /// Whether the folder was not watched for a time, as before the start, and was not scanned completely since.
    private boolean wasUnwatched = true;
    /// Whether the folder is scanned because events were lost.
    private boolean areEventsLost;

    /// @param drain runs a task in the loop once `hints` has the events of all changes before the call
    /// @param take  handles these hints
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

    /// Updates the reason of the halt.
    void folderGone() {
        boolean _ = guard.checkForDeletion();
    }

    void folderScanBegins() {
        isFolderScanned = true;
        counting = null;
    }

    /// A scan has not found a file that had no event.
    void missed(Inode file) {
        missed.add(file);
    }

    /// An event explains why a file is missing.
    void deleted(RelativePath path) {
        Inode file = wasUnwatched || !missed.isEmpty() ? observation.recordedAt(path) : null;
        if (file != null) {
            missed.remove(file);
        }
        if (wasUnwatched && file != null) {
            explained.add(file);
        }
    }

    /// Requests the outstanding events if a file is missing, because it may have been moved. Also requests them after
    /// a scan, which may be ahead of the events of a large deletion.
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

    /// Whether no event is expected any more that would explain a missing file.
    boolean areEventsHandled() {
        return !isFolderScanned && (!isAwaiting || clock.getAsLong() - quietNanos > AWAITING_NANOS_MAX);
    }

    private void eventsArrived(boolean isScanned) {
        hints.take(Integer.MAX_VALUE).forEach(take);
        isAwaiting = false;
        if (isScanned) {
            judge();
        }
    }

    private void judge() {
        boolean isAnyLost = areEventsLost || hints.isFull();
        if (isAnyLost && !wasUnwatched && guard.missing() == 0) {
            // The files were deleted while the folder was watched, but the events were lost.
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
