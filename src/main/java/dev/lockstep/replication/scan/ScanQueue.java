package dev.lockstep.replication.scan;

import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.observed.HeapBounds;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The changed files that are waiting to be read, sorted by their [Completion]. The queue has no length limit, so the
/// directory walk never has to wait for it. The earliest and the newest files are on the heap, and the rest is spilled
/// to disk. Only the control loop uses this class.
///
/// *Blocked* files were read before, but could not be proposed. They are kept apart until [#retryBlocked], so that the
/// files behind them are read. Only symlinks and the changes in ordered directories wait for them.
final class ScanQueue {
    private static final int LOADED_MAX = 256;

    private final int heapBytesMax;
    private final int loadedMax;
    private final QueuedFiles heap = new QueuedFiles();
    private final BulkWork bulk = new BulkWork(BulkWork.CHANGES_MIN);
    private SpilledFiles spilled;
    private SpilledFiles blocked;

    /// A path that is waiting to be read.
    ///
    /// @param first the position in the change order of the earliest version that has not been read
    /// @param closing the position in the change order of the latest version
    /// @param sequence the sequence number of the oldest unprocessed change hint for the path
    /// @param sinceNanos the time of that hint
    /// @param savedNanos the time at which the node noticed the latest version
    record Queued(
            RelativePath path,
            Completion first,
            Completion closing,
            long sequence,
            long sinceNanos,
            long savedNanos,
            Cause cause,
            Form form)
            implements LocalChange.Unscanned, Comparable<Queued> {
        enum Form {
            FILE,
            /// A file that got its name from a rename or link(2), and therefore counts as closed.
            NAMED_FILE,
            /// A directory. Its children are queued separately.
            DIRECTORY;

            static final List<Form> ALL = List.of(values());
        }

        Queued at(RelativePath other) {
            return new Queued(other, first, closing, sequence, sinceNanos, savedNanos, cause, form);
        }

        boolean isRepeated() {
            return first.isBefore(closing);
        }

        @Override
        public int compareTo(Queued other) {
            int order = closing.compareTo(other.closing);
            return order != 0 ? order : path.compareTo(other.path);
        }
    }

    ScanQueue(HeapBounds bounds) {
        int eighth = bounds.bytesMax(HeapBudget.SCAN_QUEUE) / 8;
        this.heapBytesMax = 6 * eighth;
        this.loadedMax = Math.clamp(eighth / QueuedFiles.FILE_BYTES, 1, LOADED_MAX);
        this.spilled = new SpilledFiles(bounds.workspace(), eighth);
        this.blocked = new SpilledFiles(bounds.workspace(), eighth);
    }

    @Nullable
    Queued get(RelativePath path) {
        Queued file = heap.get(path);
        file = file == null ? spilled.get(path) : file;
        return file == null ? blocked.get(path) : file;
    }

    /// Adds a file to the queue, and replaces any earlier element for the same path.
    void put(Queued file) {
        remove(file.path());
        heap.add(file);
        spillIfFull();
    }

    /// Like [#put], for a queued file whose positions are unchanged. A spilled file stays on disk.
    void update(Queued file) {
        if (!spilled.update(file)) {
            put(file);
        }
    }

    /// Like [#put], for a file that was read before. The file is not read ahead of its turn again.
    void putBack(Queued file, boolean isBlocked) {
        remove(file.path());
        (isBlocked ? blocked : spilled).add(file);
    }

    @Nullable
    Queued remove(RelativePath path) {
        Queued file = heap.remove(path);
        file = file == null ? spilled.remove(path) : file;
        return file == null ? blocked.remove(path) : file;
    }

    /// Queues the blocked files again. Call this only while the queue is empty.
    void retryBlocked() {
        Invariant.check(spilled.size() == 0, "blocked files return to an empty queue", spilled.size());
        SpilledFiles empty = spilled;
        spilled = blocked;
        blocked = empty;
    }

    /// Moves the latest files to disk, except for a few that were saved beside the bulk copy.
    private void spillIfFull() {
        if (heap.heapBytes() <= heapBytesMax) {
            return;
        }
        Set<Queued> kept = outsideBulkCopy(loadedMax / 4, _ -> true).stream()
                .limit(loadedMax / 4)
                .collect(Collectors.toSet());
        for (Queued file :
                List.copyOf(heap.all().tailSet(heap.all().first(), false).reversed())) {
            if (heap.heapBytes() > heapBytesMax / 4 * 3 && !kept.contains(file)) {
                heap.remove(file.path());
                spilled.add(file);
            }
        }
    }

    /// Returns the earliest files, in order. The result is empty only if the queue is empty.
    Stream<Queued> earliest() {
        if (spilled.size() > 0 && loaded().limit(loadedMax).count() <= loadedMax / 2) {
            spilled.take(loadedMax).forEach(heap::add);
            spillIfFull();
        }
        return loaded();
    }

    private Stream<Queued> loaded() {
        Completion end = spilled.first();
        return onHeap().takeWhile(file -> !end.isBefore(file.closing()));
    }

    Stream<Queued> onHeap() {
        return heap.all().stream();
    }

    boolean isAllOnHeap() {
        return spilled.size() == 0 && blocked.size() == 0;
    }

    /// Returns the number of files, without the blocked ones.
    int size() {
        return heap.size() + spilled.size();
    }

    /// Returns the number of subdirectories that have queued files on the heap.
    int busyDirectoriesIn(RelativePath directory) {
        return heap.busyDirectoriesIn(directory);
    }

    int blockedSize() {
        return blocked.size();
    }

    int filesBelow(RelativePath directory) {
        return heap.filesBelow(directory) + spilled.filesBelow(directory);
    }

    /// Returns whether any queued file was found by a rescan rather than through an inotify event.
    boolean hasScanned() {
        return heap.hasScanned() || spilled.hasScanned();
    }

    /// Returns a position before which no queued file in or below the directory was closed for the last time, or
    /// [Completion#NEVER] if there is no such file.
    Completion first(RelativePath directory) {
        return heap.first(directory).min(spilled.first(directory));
    }

    /// Like [#first], for the blocked files.
    Completion firstBlocked(RelativePath directory) {
        return blocked.first(directory);
    }

    /// Returns the earliest unread versions at or below the path that a later version has replaced.
    Superseded superseded(RelativePath top) {
        return new Superseded(
                heap.repeated(top).stream()
                        .sorted(Comparator.comparing(Queued::first))
                        .limit(2)
                        .toList(),
                spilled.firstRepeated(top).min(blocked.firstRepeated(top)));
    }

    /// @param onHeap two files are enough, because a query ignores only one path
    record Superseded(List<Queued> onHeap, Completion onDisk) {
        boolean isAnyBefore(Completion change, RelativePath ignored) {
            return onDisk.isBefore(change)
                    || onHeap.stream()
                            .anyMatch(one ->
                                    one.first().isBefore(change) && !one.path().equals(ignored));
        }
    }

    /// Returns whether a queued file in the subtree may have a hint up to `sequence`. Such a file is usually at the
    /// head of the queue, so a barrier that waits for a long queue does not search it.
    boolean hasAnyUpTo(Subtree subtree, long sequence, boolean areBlockedCounted) {
        return onHeap().anyMatch(file -> file.sequence() <= sequence && subtree.contains(file.path()))
                || oldestSequence(spilled, subtree) <= sequence
                || (areBlockedCounted && oldestSequence(blocked, subtree) <= sequence);
    }

    private static long oldestSequence(SpilledFiles files, Subtree subtree) {
        long oldest = files.oldestSequence(subtree.top());
        for (RelativePath at = subtree.top(); !at.isRoot(); at = at.parent()) {
            Queued file = files.get(at);
            oldest = file == null ? oldest : Math.min(oldest, file.sequence());
        }
        return oldest;
    }

    /// See [QueuedFiles#outsideBulkCopy].
    List<Queued> outsideBulkCopy(int limit, Predicate<Queued> isQuiet) {
        return heap.outsideBulkCopy(
                limit, file -> isQuiet.test(file) && spilled.filesIn(file.path().parent()) <= QueuedFiles.FEW);
    }

    BulkWork bulk() {
        return bulk;
    }

    boolean isBulk(Queued file) {
        return bulk.contains(file.path(), file.sinceNanos());
    }
}
