package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.compare.FolderScanner;
import dev.lockstep.replication.scan.compare.LargeReads;
import dev.lockstep.replication.scan.compare.PathProbe;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.Comparator;
import java.util.stream.Stream;

/// Keeps the scanned changes within their share of the heap. What does not fit waits unread in the [ScanQueue], and
/// changes that were read too early are returned to it. Only the control loop uses this class.
public final class ScanMemory {
    private final ObservedFolder folder;
    private final Observation observation;
    private final CloseOrder order;
    private final FolderScanner scanner;
    private final LargeReads largeReads;
    private long putBack;

    /// How much of the memory for scanned changes is used, and what stops at that point.
    public enum Watermark {
        /// The directory walk queues new directories and symlinks, instead of scanning them.
        LOW(1),
        /// The queue is not read any further. Paths with an event are queued, too.
        FULL(2),
        /// No file is read ahead of its turn.
        HIGH(3),
        /// The directory walk pauses. Only renames and replaced directories can fill the memory this far.
        LIMIT(4);

        private final int quarters;

        Watermark(int quarters) {
            this.quarters = quarters;
        }
    }

    ScanMemory(ObservedFolder folder, CloseOrder order, FolderScanner scanner, LargeReads largeReads) {
        this.folder = folder;
        this.observation = folder.observation();
        this.order = order;
        this.scanner = scanner;
        this.largeReads = largeReads;
    }

    public boolean isAbove(Watermark mark) {
        return observation.heapBytes() + order.pathBytes()
                > (long) observation.bounds().changesBytesMax() / 4 * mark.quarters;
    }

    /// Queues a path instead of scanning it, if the memory is used beyond the mark and the path can wait.
    ///
    /// @return false if the caller has to scan the path
    boolean postpone(Walk.Visit visit, Watermark mark, long lastSequence) {
        boolean isRules = visit.path().depth() == 1
                && FolderRules.FILES.contains(visit.path().name());
        if (!isAbove(mark) || isRules) {
            return false;
        }
        switch (scanner.probe().urgency(visit.path())) {
            case PathProbe.Urgency.Now() -> {
                return false;
            }
            case PathProbe.Urgency.Later(Stamp stamp) -> order.postpone(visit, stamp, lastSequence);
            case PathProbe.Urgency.Never() -> order.compared(visit, null, lastSequence);
        }
        return true;
    }

    /// Returns those of the changes to the queue that are later than its first file. This frees the memory for the
    /// files that they are waiting for.
    ///
    /// @return whether any change was returned
    public boolean putBackLater(Stream<PendingChange<Inode>> changes) {
        Completion first = order.queue().first(RelativePath.ROOT);
        order.queue().earliest().findFirst().ifPresent(file -> order.hurry(file.path()));
        return putBack(changes.filter(change -> first.isBefore(change.span().last())), false);
    }

    /// Sets changes aside on disk until [#retryBlocked], because they cannot be proposed.
    ///
    /// @return whether any change was set aside
    public boolean setAside(Stream<PendingChange<Inode>> changes) {
        return putBack(changes, true);
    }

    private boolean putBack(Stream<PendingChange<Inode>> changes, boolean isBlocked) {
        long before = putBack;
        // A new directory can be forgotten only after its children.
        for (PendingChange<Inode> change : changes.sorted(
                        Comparator.comparingInt(one -> -one.path().depth()))
                .toList()) {
            Item item = observation.item(change.subject());
            if (item != null && isAtRest(item, change.path()) && scanner.unsee(change.path(), item)) {
                order.putBack(change.path(), item.stamp(), change.span().last(), isBlocked);
                putBack++;
            }
        }
        return putBack > before;
    }

    /// Returns whether nothing is in progress for the file, and a later scan will find it at the path. If an ancestor
    /// was renamed, the scan of the new name may have passed the file already.
    private boolean isAtRest(Item item, RelativePath path) {
        Stamp now = folder.undecided().contains(item.inode())
                        || order.dirty().contains(path)
                        || largeReads.paths().contains(path)
                ? null
                : folder.stat(path);
        return now != null && now.isSameInode(item.stamp());
    }

    /// Returns the number of changes that have been returned to the queue so far.
    public long putBackCount() {
        return putBack;
    }

    /// Returns whether changes were set aside, and no other file is waiting to be read.
    public boolean hasOnlyBlocked() {
        return order.queue().size() == 0 && order.queue().blockedSize() > 0;
    }

    /// Queues the changes that were set aside. Call this only if [#hasOnlyBlocked].
    public void retryBlocked() {
        order.queue().retryBlocked();
    }

    /// Returns whether a worker is reading a file that other changes may be waiting for.
    public boolean isReading() {
        return !largeReads.paths().isEmpty();
    }
}
