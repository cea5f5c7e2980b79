package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.watch.Hint;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Decides whether a file that a scan did not find has disappeared suspiciously. A user may simply have moved or
/// deleted the file, and the inotify event may still be in the kernel's queue. Only files for which no such event
/// arrives are reported to the [DeletionGuard]. Only the control loop uses this class.
final class MissingFiles {
    /// The maximum time to wait for the inotify events that may explain why files are missing. Without a limit,
    /// the wait would never end in a folder in which files are deleted continuously.
    private static final long AWAITING_NANOS_MAX = 100_000_000;

    private final ObservedFolder folder;
    private final Hints hints;
    private final Walk walk;
    private final LongSupplier clock;
    private final Consumer<Runnable> drain;
    private final Consumer<Hint> take;

    /// The replicated files that a full scan did not find, although no inotify event has reported their deletion.
    private final SpillingSet<Inode> missed;
    /// The missing files that need no further check, because an inotify event has reported their deletion or they
    /// were already checked.
    ///
    /// This set is used only after a period in which the folder was not watched (see [#wasUnwatched]). Every
    /// missing file that is not in the set then counts as a suspicious disappearance.
    private final SpillingSet<Inode> explained;
    /// Counts the missing files after a scan; null while no counting is in progress.
    private @Nullable MissingCount counting;

    private boolean isFolderScanned;
    /// Whether a flush of the kernel's inotify queue is in progress.
    private boolean isAwaiting;
    private boolean wasAwaiting;
    /// The time at which the current wait for inotify events began. While there is no wait, [#step] keeps setting
    /// this field to the current time.
    private long quietNanos;
    /// Whether the folder was unwatched for some time, for example before the node started, and has not been
    /// scanned completely since.
    private boolean wasUnwatched = true;
    /// Whether the current full scan was started because events were lost.
    private boolean areEventsLost;

    MissingFiles(ObservedFolder folder, Scans.Events events, Walk walk, LongSupplier clock, Consumer<Hint> take) {
        this.folder = folder;
        this.missed = folder.observation().bounds().inodes();
        this.explained = folder.observation().bounds().inodes();
        this.hints = events.hints();
        this.walk = walk;
        this.clock = clock;
        this.drain = events.drain();
        this.take = take;
    }

    void unwatched() {
        if (!wasUnwatched) {
            folder.observation().missing().forEachRemaining(explained::add);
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
        boolean _ = folder.guard().checkForDeletion();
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
        Inode file = wasUnwatched || !missed.isEmpty() ? folder.observation().recordedAt(path) : null;
        if (file != null) {
            missed.remove(file);
        }
        if (wasUnwatched && file != null) {
            explained.add(file);
        }
    }

    /// Continues to count the missing files, and flushes the kernel's inotify queue if necessary.
    ///
    /// A flush is needed when a file is found missing, because a queued event may show that the file was only
    /// moved. A flush is also needed after a full scan, because the events of a large deletion may still be
    /// queued.
    void step() {
        count();
        boolean isScanned = isFolderScanned && !walk.isUnderWay() && !isCounting();
        if (!isAwaiting && (folder.observation().takeMissed() || isScanned)) {
            isAwaiting = true;
            drain.accept(() -> eventsArrived(isScanned));
        }
        quietNanos = isAwaiting && wasAwaiting ? quietNanos : clock.getAsLong();
        wasAwaiting = isAwaiting;
        areEventsLost &= walk.isUnderWay() || isFolderScanned;
    }

    /// Returns whether the node may stop waiting for inotify events that could show that a missing file was only
    /// renamed. Returns false while a full scan is in progress.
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
        if (isAnyLost && !wasUnwatched && folder.guard().missing() == 0) {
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
        folder.guard().scanned(gone);
        if (folder.guard().missing() == 0) {
            missed.clear();
        }
        isFolderScanned &= walk.isUnderWay();
        wasUnwatched &= walk.isUnderWay();
        if (!wasUnwatched) {
            explained.clear();
        }
    }
}
