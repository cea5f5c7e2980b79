package dev.lockstep.replication.scan;

import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.ScanQueue.Queued;
import dev.lockstep.replication.scan.UnreadWrites.Demand;
import dev.lockstep.replication.scan.UnreadWrites.Writes;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Records the order in which programs completed their changes (the *change order*). The *position* of a change
/// in that order is a [Completion]. This class only records positions. [OrderRules] uses the positions to delay
/// changes.
///
/// A file or symlink is complete when it is closed, linked or renamed. A complete file first waits in the
/// [ScanQueue]. From its scan until its commit, the file is tracked as a [ClosedFile]. [NameEvents] records the
/// positions of all other changes.
///
/// A scan can read a version of a file while the inotify event for that version is still in the kernel's queue,
/// behind the events of other files. The position of a version is therefore certain only after the kernel's queue
/// has been flushed (*drained*) once more. Only the control loop uses this class.
public final class CloseOrder {
    /// While the length of the scan queue is between this value and `LISTED_AHEAD_MAX`, the node first lists new
    /// directories, and only then scans the queued files.
    private static final int LISTED_AHEAD_MIN = 64;

    private static final int LISTED_AHEAD_MAX = 4096;
    /// The estimated heap bytes of an element of `renamed`, with the longest possible name.
    private static final int RENAMED_BYTES = 448;

    private final FolderIndex index;
    private final Observation observation;

    private final ObservedFolder folder;
    private final LongSupplier clock;
    private final EventDrains drains;
    private final ScanQueue queue;
    private final DirtyPaths dirty = new DirtyPaths();
    private final Walk walk = new Walk();
    private final UnreadWrites writes = new UnreadWrites();
    private final Map<RelativePath, ClosedFile> closed = new LinkedHashMap<>();
    private final Set<ClosedFile> uncertain = new LinkedHashSet<>();
    private final Set<RelativePath> hurried = new LinkedHashSet<>();

    /// The timestamp by which the next inotify event is sorted among the other changes. The value is the latest
    /// file ctime that was seen for any event so far. See [Completion#timeNanos].
    private long eventTimeNanos = Long.MIN_VALUE;

    private long listedTimeNanos = Long.MIN_VALUE;

    /// How far the scan has advanced through the queue of closed files: the latest closing position of any
    /// scanned file. Files that were scanned out of turn do not count.
    private Completion reached = Completion.EARLIEST;

    private final ScanProgress progress = new ScanProgress();
    private final NameEvents names;

    /// For each replicated file that was renamed, the position of the rename in the order of local changes. The
    /// key is the new path. An element is removed when its path is scanned.
    private final Map<RelativePath, Renamed> renamed = new HashMap<>();

    /// Flushes of the kernel's inotify queue are numbered. This is the number that [#drainSoon] returned last, or
    /// 0 if that flush has finished.
    private long promisedDrain;
    /// The estimated heap bytes of the paths in `closed`.
    private int pathBytes;

    /// The position of a rename in the order of all local changes.
    ///
    /// @param first if the rename overwrote a file version that was not proposed yet, the position of that
    ///     version; otherwise equal to `last`
    private record Renamed(Completion first, Completion last) {}

    public CloseOrder(ObservedFolder folder, LongSupplier clock, EventDrains drains) {
        this.index = folder.index();
        this.observation = folder.observation();
        this.folder = folder;
        this.clock = clock;
        this.drains = drains;
        this.queue = new ScanQueue(observation.bounds());
        this.names = new NameEvents(folder, clock, drains);
    }

    /// Returns the paths that are waiting for a scan, except for closed files, which wait in the [ScanQueue].
    DirtyPaths dirty() {
        return dirty;
    }

    Walk walk() {
        return walk;
    }

    EventDrains drains() {
        return drains;
    }

    ScanQueue queue() {
        return queue;
    }

    public UnreadWrites writes() {
        return writes;
    }

    public NameEvents names() {
        return names;
    }

    // --- from a hint to the scan of its path ---

    /// Queues a file for scanning. Call this when an event reports that the file was closed, or was linked or
    /// renamed to this path.
    void closed(RelativePath path, long sequence, Cause cause) {
        queue.bulk().count(path, clock.getAsLong());
        if (queue.size() == 0
                && closed.isEmpty()
                && names.isEmpty()
                && !walk.isUnderWay()
                && writes.paths().stream().allMatch(one -> one.equals(path) || !isOrdered(one))) {
            // No change is waiting to be ordered, so the timestamps can be reset. This keeps the order
            // correct if the system clock has been set back.
            eventTimeNanos = Long.MIN_VALUE;
            listedTimeNanos = Long.MIN_VALUE;
            reached = Completion.EARLIEST;
        }
        Completion position = position(path, sequence);
        written(path, sequence);
        Renamed replaced = renamed.remove(path);
        Completion first = writes.remove(path, replaced == null ? position : replaced.first());
        Queued file = new Queued(
                path,
                first,
                position,
                sequence,
                clock.getAsLong(),
                clock.getAsLong(),
                cause,
                cause == Cause.WRITTEN ? Queued.Form.FILE : Queued.Form.NAMED_FILE);
        DirtyPaths.DirtyPath hinted = dirty.remove(path);
        if (hinted != null) {
            file = merged(
                    file,
                    first,
                    hinted.sequence(),
                    file.sinceNanos(),
                    hinted.use().isWritten() ? Cause.WRITTEN : cause);
        }
        Queued before = queue.get(path);
        queue.put(
                before == null
                        ? file
                        : merged(
                                file,
                                earliest(before.first(), first),
                                before.sequence(),
                                before.sinceNanos(),
                                before.cause()));
    }

    /// Returns the earlier of two positions that the same path has in the order of local changes.
    ///
    /// There is one exception: if `before` comes from a directory listing, `event` is returned. The listing and
    /// the inotify event may describe the same write, and the event is more exact.
    private static Completion earliest(Completion before, Completion event) {
        return before.isListed() ? event : before.min(event);
    }

    private Completion position(RelativePath path, long sequence) {
        advanceTime(path);
        return Completion.ofEvent(eventTimeNanos, sequence);
    }

    /// Advances `eventTimeNanos` to the ctime of the file, but only if [#isListing] returns true. A file that is
    /// found by listing a directory has no inotify event. Such a file can be sorted among the events only by
    /// comparing ctimes.
    private void advanceTime(RelativePath path) {
        Stamp stamp = isListing() ? folder.stat(path) : null;
        eventTimeNanos = stamp == null || stamp.kind() == Kind.DIRECTORY
                ? eventTimeNanos
                : Math.max(eventTimeNanos, stamp.ctimeNanos());
    }

    /// Returns whether ctimes are needed to sort the next inotify event among the files that directory listings
    /// find. That is the case while a directory walk is running, or if a walk has found a file that is newer than
    /// the last event.
    private boolean isListing() {
        return walk.isUnderWay() || eventTimeNanos < listedTimeNanos;
    }

    private static Queued merged(Queued file, Completion first, long sequence, long sinceNanos, Cause cause) {
        return new Queued(
                file.path(),
                first,
                file.closing(),
                Math.min(file.sequence(), sequence),
                sinceNanos,
                file.savedNanos(),
                cause == Cause.WRITTEN ? cause : file.cause(),
                file.form());
    }

    /// Records that a file, symlink or directory was renamed to this path from elsewhere in the folder.
    ///
    /// @return true if the path was queued as a new file. Otherwise the path may belong to a replicated entry,
    ///     and the caller has to scan the path immediately.
    boolean renamedTo(RelativePath path, long sequence) {
        Stamp stamp = folder.stat(path);
        if (stamp != null
                && stamp.kind() == Kind.FILE
                && stamp.links() == 1
                && index.record(new Inode(stamp.device(), stamp.inode(), stamp.birthNanos(), 0)) == null) {
            closed(path, sequence, Cause.EVENT);
            return true;
        }
        if (renamed.size() >= DirtyPaths.BYTES_MAX / RENAMED_BYTES) {
            renamed.clear();
        }
        Completion position = position(path, sequence);
        Completion first = firstUnproposed(path, writes.remove(path, position));
        written(path, sequence);
        left(path, sequence);
        renamed.put(path, new Renamed(first, position));
        return false;
    }

    /// Returns whether a newly created path is already complete, so that no close event will follow. That is true
    /// for a symlink, and for a complete file that got this name from link(2).
    ///
    /// An empty file is not checked for writers, because a program may be in the middle of opening the file. A
    /// file that has already been deleted counts as complete, because later changes may have depended on that
    /// file.
    boolean isCompleteWhenCreated(RelativePath path) {
        Stamp stamp = folder.stat(path);
        if (stamp == null || stamp.kind() != Kind.FILE) {
            return stamp == null || stamp.kind() == Kind.SYMLINK;
        }
        if (stamp.links() > 1 || (stamp.sizeBytes() == 0 && stamp.ctimeNanos() == stamp.mtimeNanos())) {
            return stamp.links() > 1;
        }
        try (FileHandle file = folder.root().openFound(path)) {
            return !file.hasOpenWriters();
        } catch (IOException unknown) {
            return false;
        }
    }

    /// Records that a program has written to a file, and has not closed it.
    void modified(RelativePath path, long sequence) {
        Completion position = isListing() && isOrdered(path)
                ? position(path, sequence)
                : Completion.ofEvent(eventTimeNanos, sequence);
        written(path, sequence);
        writes.add(path, new Writes(position, position, Demand.NONE));
    }

    boolean isOrdered(RelativePath path) {
        return names.orderedAbove(path).isPresent();
    }

    /// Records an inotify event for a write to the path. If the file was read a moment ago, the read may already
    /// include the written bytes. The version that was read is therefore sorted just before this event.
    private void written(RelativePath path, long sequence) {
        ClosedFile file = closed.get(path);
        if (file != null && uncertain.contains(file)) {
            Completion position = Completion.ofEvent(eventTimeNanos, sequence).justBefore();
            file.first = file.first.min(position);
            file.closing = position;
        }
    }

    /// Queues a file for scanning, because a directory listing has shown that the file differs from the folder
    /// index.
    void listed(Walk.Visit visit, Completion closing) {
        if (!covers(visit.path(), visit.sequence(), visit.cause())) {
            queue.bulk().count(visit.path(), clock.getAsLong());
            listedTimeNanos = Math.max(listedTimeNanos, closing.timeNanos());
            Completion position = closing.foundBy(visit.sequence());
            queue.put(new Queued(
                    visit.path(),
                    position,
                    position,
                    visit.sequence(),
                    clock.getAsLong(),
                    clock.getAsLong(),
                    visit.cause(),
                    Queued.Form.FILE));
        }
    }

    /// Records that the scan will probably find more changed files, which newer changes must not overtake. This
    /// applies to the scan that follows a period in which the folder was not watched. Call this when that scan
    /// begins, and whenever it finds a changed file.
    void expectFiles() {
        progress.expectFiles(clock.getAsLong());
    }

    /// Records the start of a full scan. The scan may find deletions that no inotify event has reported.
    void scanBegins(long sequence) {
        names.scanBegins(Completion.ofEvent(eventTimeNanos, sequence));
    }

    void attributesChanged(RelativePath path, long sequence) {
        if (!dirty.mayBeOpen(path) && queue.get(path) == null && !closed.containsKey(path)) {
            names.attributesChanged(path, Completion.ofEvent(eventTimeNanos, sequence));
        }
    }

    /// Returns whether the path is already in the scan queue. If so, the queued element gets the lower of the two
    /// sequence numbers, and is marked as written if `cause` is a write.
    boolean covers(RelativePath path, long sequence, Cause cause) {
        Queued file = queue.get(path);
        if (file != null && (sequence < file.sequence() || (cause == Cause.WRITTEN && file.cause() != cause))) {
            queue.update(merged(file, file.first(), sequence, file.sinceNanos(), cause));
        }
        return file != null;
    }

    /// Records that the file at this path was deleted, renamed or replaced by a directory. If the path is waiting
    /// in the scan queue, the path is scanned immediately instead of waiting for its turn.
    void left(RelativePath path, long sequence) {
        Completion position = Completion.ofEvent(eventTimeNanos, sequence);
        names.named(path, firstUnproposed(path, writes.remove(path, position)), position);
        Queued file = queue.remove(path);
        if (file != null) {
            dirty.now(path, file.sequence(), clock.getAsLong(), DirtyPaths.Use.CLOSED);
        }
        ClosedFile read = closed.get(path);
        if (read != null) {
            read.hasLeft = true;
        }
        renamed.remove(path);
    }

    /// Records that a file was renamed within the folder, and calls [#left] for the old path. The old and the new
    /// path get the same position in the order of local changes.
    void movedTo(RelativePath from, RelativePath to, long sequence) {
        advanceTime(to);
        left(from, sequence);
    }

    /// Records that a file was renamed to an unknown path, and calls [#left] for the old path.
    ///
    /// The file may be in a new directory that is not watched yet. A listing of that directory would sort the
    /// file by its ctime, which is the time of the rename. The rename has set the same ctime on the old parent
    /// directory. This method therefore records the ctime of the old parent as the latest possible time of the
    /// rename.
    void movedOut(RelativePath path, long sequence) {
        left(path, sequence);
        if (isListing() && isOrdered(path)) {
            Stamp above = null;
            for (RelativePath at = path; above == null && !at.isRoot(); at = at.parent()) {
                above = folder.stat(at.parent());
            }
            long timeNanos = above == null ? eventTimeNanos : Math.max(eventTimeNanos, above.ctimeNanos());
            names.underWay(path, Completion.ofEvent(eventTimeNanos, sequence), Completion.ofEvent(timeNanos, sequence));
        }
    }

    /// Looks for the earliest file version at this path that has not been proposed yet. Returns its position in
    /// the order of local changes, or `otherwise` if there is no such version.
    private Completion firstUnproposed(RelativePath path, Completion otherwise) {
        Queued file = queue.get(path);
        Renamed rename = renamed.get(path);
        ClosedFile read = closed.get(path);
        Completion first = file == null ? otherwise : otherwise.min(file.first());
        first = rename == null ? first : first.min(rename.first());
        return read != null && !read.hasLeft && isUnproposed(read) ? first.min(read.first) : first;
    }

    /// Moves a file to the front of the scan queue. Call this if the last scan of the file is outdated, or if
    /// other changes are waiting for the file.
    public void hurry(RelativePath path) {
        if (queue.get(path) != null) {
            hurried.add(path);
        }
    }

    /// Returns whether later changes in an ordered directory are waiting for the next read of the file.
    boolean isAwaitedInOrder(RelativePath path) {
        ClosedFile file = closed.get(path);
        return writes.isDemanded(path) || (file != null && file.isOrdered && uncertain.contains(file));
    }

    /// Returns whether the version that was read from a file in an ordered directory should be proposed before
    /// the file is read again. Otherwise a file that keeps growing would hold back its directory indefinitely.
    boolean isReadVersionKept(RelativePath path) {
        ClosedFile file = closed.get(path);
        Item item = file == null || !file.isOrdered || file.isAbandoned || !isUnproposed(file) ? null : file.item;
        if (file == null
                || item == null
                || !item.isRead()
                || clock.getAsLong() - file.seenNanos > OrderRules.SLOW_NANOS_MAX) {
            return false;
        }
        Stamp now = folder.stat(path);
        return now != null
                && !now.isUnchangedSince(item.stamp())
                && (now.isLongerThan(item.stamp())
                        || (item.content().inlineBytes() > 0
                                && names.orderedAbove(path)
                                        .filter(writes::isAnyDemandedIn)
                                        .isPresent()));
    }

    /// Reports that the version that was read is waiting for unread writes. If its file has such writes too, the
    /// directory changes too fast to be read in one state, and only edits and deletions keep waiting for them.
    ///
    /// @return whether the file has just been marked, so that the ordering rules may now decide differently
    public boolean overlaps(RelativePath path) {
        ClosedFile file = closed.get(path);
        if (file == null || file.isOverlapping || !writes.isDemanded(path)) {
            return false;
        }
        file.isOverlapping = true;
        return true;
    }

    /// Reports that the changes of an ordered directory can proceed only after a further read. If all outstanding
    /// reads are in turn waiting for kept versions, that is a deadlock, and those files are read again.
    public void awaitsRead(RelativePath directory) {
        List<RelativePath> unread = writes.paths().stream()
                .filter(path -> path.startsWith(directory))
                .toList();
        if (queue.filesBelow(directory) == 0
                && !walk.isUnderWay()
                && unread.stream().filter(writes::isDemanded).allMatch(this::isReadVersionKept)) {
            unread.stream().filter(this::isReadVersionKept).forEach(this::abandon);
        }
    }

    /// Stops ordering a file whose read has failed, unless the file was closed after the read began.
    void readFailed(RelativePath path, long begunSequence) {
        ClosedFile file = closed.get(path);
        if (file != null && !file.isOrdered && file.closing.sequence() < begunSequence) {
            closed.remove(path);
            drop(file, null);
        }
    }

    /// Allows the next read of a file, because the version that was read cannot be proposed.
    public void abandon(RelativePath path) {
        ClosedFile file = closed.get(path);
        if (file != null) {
            file.isAbandoned = true;
        }
    }

    /// Returns whether an earlier version of the file has been read and is not committed yet.
    boolean isTracked(RelativePath path) {
        return closed.containsKey(path);
    }

    public boolean isQueued(RelativePath path) {
        return queue().get(path) != null;
    }

    boolean isAnyHurried() {
        return !hurried.isEmpty();
    }

    /// Returns the files that were passed to [#hurry] and are still queued, and forgets them.
    List<Queued> takeHurried() {
        List<Queued> files =
                hurried.stream().map(queue::get).filter(Objects::nonNull).toList();
        hurried.clear();
        return files;
    }

    /// Returns the earliest queued files that may be scanned now.
    ///
    /// @param isCrowded whether many scanned files are already waiting to be proposed. If so, a queued file is
    ///     returned only if it was closed before one of the scanned files, because that scanned file has to wait
    ///     for it.
    List<Queued> next(int limit, boolean isCrowded) {
        return queue.earliest()
                .takeWhile(file -> !isCrowded || file.closing().isBefore(reached))
                .filter(this::mayCompare)
                .limit(limit)
                .toList();
    }

    /// Returns the next queued files to scan, like [#next], and records that they are being scanned.
    ///
    /// During a bulk copy, the result is empty until the new directories have been listed. Scanning the files
    /// earlier would not help, because they cannot be proposed before then.
    List<Queued> takeNext(int limit, boolean isCrowded) {
        if (queue.size() >= LISTED_AHEAD_MIN
                && queue.size() < LISTED_AHEAD_MAX
                && walk.hasNext()
                && clock.getAsLong()
                                - queue.earliest().findFirst().orElseThrow().sinceNanos()
                        < OrderRules.OVERTAKE_AFTER_NANOS
                && walk.oldestSequence(RelativePath.ROOT, false) != Long.MAX_VALUE) {
            return List.of();
        }
        List<Queued> files = next(limit, isCrowded);
        reached = files.isEmpty() ? reached : reached.max(files.getLast().closing());
        return files;
    }

    /// Returns queued files that may be scanned ahead of their turn, because they are not part of a bulk copy.
    /// A save inside the tree of a running copy looks like a part of it, so a few overdue files are returned
    /// otherwise.
    ///
    /// @param isMemoryScarce whether to skip a directory that has many siblings with queued files, as in a tree
    ///     with a directory for each file
    List<Queued> besideBulkCopy(int limit, boolean isMemoryScarce) {
        Predicate<Queued> isFree =
                file -> names.orderedAbove(file.path()).map(queue::filesBelow).orElse(0) < BulkWork.CHANGES_MIN
                        && !(isMemoryScarce && isInBusyTree(file.path()));
        List<Queued> files = queue.outsideBulkCopy(limit, file -> !queue.isBulk(file) && isFree.test(file));
        long dueNanos = clock.getAsLong() - OrderRules.OVERTAKE_AFTER_NANOS;
        return (files.isEmpty()
                        ? queue.outsideBulkCopy(
                                limit / 4, file -> dueNanos - file.sinceNanos() >= 0 && isFree.test(file))
                        : files)
                .stream().filter(this::mayCompare).toList();
    }

    private boolean isInBusyTree(RelativePath path) {
        return path.depth() > 1 && queue.busyDirectoriesIn(path.parent().parent()) > QueuedFiles.FEW;
    }

    /// Returns whether a queued file may be scanned now. If an earlier version of a small file is still waiting
    /// to be proposed, the scan is delayed until that version has waited its 2 s. Otherwise each save of a
    /// frequently saved file would move the file behind all other waiting changes.
    boolean mayCompare(Queued next) {
        ClosedFile file = closed.get(next.path());
        return file == null
                || !file.closing.isBefore(next.closing())
                || isReadVersionKept(next.path())
                || hasWaited(file)
                || !refresh(file)
                || file.isProposed
                || !isOnlyInMemory(file);
    }

    /// Returns whether a version has had enough time to be proposed. The time limit for a version outside ordered
    /// directories matters only while no plans are made.
    private boolean hasWaited(ClosedFile file) {
        return file.isOrdered
                ? clock.getAsLong() - file.seenNanos >= OrderRules.OVERTAKE_AFTER_NANOS
                : file.wait.isOver() || clock.getAsLong() - file.savedNanos() >= 2 * OrderRules.OVERTAKE_AFTER_NANOS;
    }

    /// Returns whether the version that was read has been overwritten, but is small enough to be proposed from
    /// memory.
    private boolean isOnlyInMemory(ClosedFile file) {
        Item item = file.item;
        return item != null && item.isRead() && item.content().inlineBytes() > 0 && !isStillOnDisk(file);
    }

    /// Returns whether the file is unchanged since it was read. This can be true even though a close event for
    /// the file is queued, because a directory listing may have found the file before the event arrived.
    private boolean isStillOnDisk(ClosedFile file) {
        if (!file.isOverwritten) {
            Stamp now = folder.stat(file.path);
            file.isOverwritten =
                    now == null || !now.isUnchangedSince(file.item().stamp());
        }
        return !file.isOverwritten;
    }

    /// Takes a file out of the scan queue. Call this before the file is scanned.
    ///
    /// The new version waits for earlier files from the time at which it was saved. If it replaces an unproposed
    /// version that [#mayCompare] could not protect, it continues the wait of that version instead. Otherwise a
    /// frequently saved file might never be proposed.
    ///
    /// @param isAhead whether the file is scanned ahead of the queue order, because few files are waiting in its
    ///     directory
    void take(Queued next, boolean isAhead) {
        queue.remove(next.path());
        if (next.form() == Queued.Form.DIRECTORY) {
            return;
        }
        ClosedFile before = closed.get(next.path());
        boolean hasOwnWait = before == null
                || !isUnproposed(before)
                || (!before.isOrdered && !before.isAbandoned && isOnlyInMemory(before));
        ClosedFile file = follow(next.path(), next.first(), next.closing(), next.sinceNanos());
        file.wait = hasOwnWait ? new ClosedFile.Wait(next.savedNanos(), false) : file.wait;
        file.isNamed = next.form() == Queued.Form.NAMED_FILE;
        file.isReadAhead = isAhead;
        file.queuedNanos = next.cause() == Cause.WRITTEN ? clock.getAsLong() : next.sinceNanos();
    }

    /// Starts to track a new version of the file at a path, and returns the object that tracks it.
    ///
    /// If the previous version was never proposed, the new version replaces it and gets the later of the two
    /// closing positions. The position therefore never moves backwards when a directory listing finds the same
    /// version again.
    private ClosedFile follow(RelativePath path, Completion first, Completion closing, long sinceNanos) {
        ClosedFile before = closed.remove(path);
        uncertain.remove(before);
        ClosedFile file = before != null && isUnproposed(before)
                ? before.replacedBy(earliest(before.first, first), before.closing.max(closing))
                : new ClosedFile(path, first, closing, sinceNanos);
        file.item = before == null ? null : before.item;
        file.isOrdered = isOrdered(path);
        file.isRepeated = (!first.isListed() && first.isBefore(closing))
                || (before != null && before.isRepeated && !before.hasLeft);
        closed.put(path, file);
        pathBytes += before == null ? path.heapBytes() : 0;
        markUncertain(file);
        return file;
    }

    /// Gives a version the position of the writes that it contains. Call this before [#compared], once the read
    /// has succeeded or has begun in the background.
    void readWrites(RelativePath path) {
        Writes read = writes.remove(path);
        if (read != null && isOrdered(path)) {
            follow(path, read.first(), read.last(), clock.getAsLong()).isRepeated |=
                    read.demand() == Demand.NAME_CHANGE;
        }
    }

    /// Records the result of scanning a path. Call this after each scan of a path.
    ///
    /// @param visit the path, together with the reason why it was scanned
    /// @param item the observed file; null if the path does not exist or cannot be read
    void compared(Walk.Visit visit, @Nullable Item item, long lastSequence) {
        RelativePath path = visit.path();
        names.compared(path, item);
        Renamed rename = renamed.remove(path);
        ClosedFile file = closed.get(path);
        if (rename != null && item != null) {
            file = follow(path, rename.first(), rename.last(), clock.getAsLong());
            file.isNamed = true;
        } else if (rename != null) {
            // The renamed file has already been deleted or renamed again, but the event for that second change
            // has not arrived yet.
            names.skipped(new ClosedFile(path, rename.first(), rename.last(), clock.getAsLong()));
        } else if (file == null
                && item != null
                && (item.isRead() || isRenamed(item))
                && isToPropose(path, item, false, item.isOpen() && isOrdered(path))) {
            Completion position = withoutEvent(visit, item.stamp(), lastSequence);
            file = follow(path, position, position, clock.getAsLong());
        }
        if (file == null) {
            return;
        }
        Item before = file.item;
        if (item == null || !isToPropose(path, item, file.isNamed, file.isOrdered)) {
            closed.remove(path);
            drop(file, item);
            return;
        }
        file.isRepeated = item.isOpen()
                || (before == null
                        ? file.isRepeated
                        : item.stamp().isSameInode(before.stamp())
                                && (file.isRepeated || item.stamp().isLongerThan(before.stamp())));
        file.item = item;
        if (before == null || !before.stamp().isUnchangedSince(item.stamp())) {
            markUncertain(file);
        }
    }

    /// Returns the position in the order of local changes for a file that changed without a close or rename
    /// event. A symlink that a directory listing has found is sorted after the files with the same ctime.
    private Completion withoutEvent(Walk.Visit visit, Stamp stamp, long lastSequence) {
        if (visit.cause() != Cause.LISTED && visit.cause() != Cause.SCAN) {
            return Completion.ofEvent(Math.max(eventTimeNanos, listedTimeNanos), lastSequence)
                    .justAfter();
        }
        long timeNanos =
                stamp.kind() == Kind.DIRECTORY ? Math.min(stamp.birthNanos(), stamp.ctimeNanos()) : stamp.ctimeNanos();
        listedTimeNanos = Math.max(listedTimeNanos, timeNanos);
        return Completion.listed(
                        timeNanos + (stamp.kind() == Kind.SYMLINK ? 1 : 0),
                        visit.path().depth(),
                        stamp.inode())
                .foundBy(visit.sequence());
    }

    /// Queues a path instead of scanning it now, at the position that the scan would have given it.
    void postpone(Walk.Visit visit, Stamp stamp, long lastSequence) {
        Renamed rename = renamed.remove(visit.path());
        Completion last = rename == null ? withoutEvent(visit, stamp, lastSequence) : rename.last();
        queue.put(new Queued(
                visit.path(),
                rename == null ? last : rename.first(),
                last,
                visit.sequence(),
                clock.getAsLong(),
                clock.getAsLong(),
                visit.cause(),
                form(stamp, rename != null)));
    }

    /// Returns a scanned file to the queue, at its former position. Every `sync` barrier waits for it again.
    void putBack(RelativePath path, Stamp stamp, Completion position, boolean isBlocked) {
        ClosedFile file = closed.remove(path);
        uncertain.remove(file);
        pathBytes -= file == null ? 0 : path.heapBytes();
        long nowNanos = clock.getAsLong();
        Queued read = file == null
                ? new Queued(path, position, position, 0, nowNanos, nowNanos, Cause.EVENT, form(stamp, false))
                : new Queued(
                        path,
                        file.first,
                        file.closing,
                        0,
                        file.sinceNanos,
                        file.savedNanos(),
                        Cause.EVENT,
                        form(stamp, file.isNamed));
        Queued newer = queue.get(path);
        queue.putBack(
                newer == null
                        ? read
                        : merged(newer, earliest(read.first(), newer.first()), 0, read.sinceNanos(), read.cause()),
                isBlocked && newer == null);
    }

    private static Queued.Form form(Stamp stamp, boolean isNamed) {
        return stamp.kind() == Kind.DIRECTORY
                ? Queued.Form.DIRECTORY
                : isNamed ? Queued.Form.NAMED_FILE : Queued.Form.FILE;
    }

    void checkInvariants() {
        Invariant.check(
                pathBytes
                        == closed.values().stream()
                                .mapToInt(file -> file.path.heapBytes())
                                .sum(),
                "the closed files are counted",
                pathBytes);
    }

    int pathBytes() {
        return pathBytes;
    }

    /// Cleans up after a file was removed from the `closed` map. If the file was deleted or reopened before it
    /// could be proposed, this method tells [NameEvents] that the closed version was skipped.
    ///
    /// @param now the file as it was last scanned; null if the file is missing
    private void drop(ClosedFile file, @Nullable Item now) {
        pathBytes -= file.path.heapBytes();
        uncertain.remove(file);
        boolean isGoneOrOpen = now == null || !now.isRead() || now.isOpen();
        if (isGoneOrOpen && !file.hasLeft && isUnproposed(file)) {
            names.skipped(file);
        }
    }

    private void markUncertain(ClosedFile file) {
        file.seenNanos = clock.getAsLong();
        file.drain = drains.next();
        file.horizon = Long.MAX_VALUE;
        uncertain.add(file);
    }

    /// Requests a flush (a *drain*) of the kernel's inotify queue. A scan can see a change before its event has
    /// been read. After the flush, the events of all changes seen so far have arrived.
    ///
    /// @return the number of that drain, to pass to [#isDrained]
    public long drainSoon() {
        promisedDrain = drains.next();
        long promised = promisedDrain;
        drains.request();
        return promised;
    }

    public boolean isDrained(long drain) {
        return drain <= drains.lastTaken();
    }

    /// Requests a flush of the kernel's inotify queue if the order of any change is still uncertain.
    void drain() {
        if (!uncertain.isEmpty() || names.isAnyUncertain() || !isDrained(promisedDrain)) {
            drains.request();
        }
    }

    /// Returns whether a flush of the inotify queue has to be started. If so, the control loop must not go to
    /// sleep.
    boolean isDrainDue() {
        return (names.isAnyUncertain() || !isDrained(promisedDrain)) && !drains.isUnderWay();
    }

    /// Finalizes the order of the changes that were seen before the last completed flush of the inotify queue. No
    /// earlier event can arrive for those changes any more.
    ///
    /// @param sequence the sequence number of the last change hint that was processed
    /// @return whether any position has become certain
    boolean confirm(long sequence) {
        long ended = drains.lastTaken();
        boolean isKept = promisedDrain != 0 && promisedDrain <= ended;
        promisedDrain = isKept ? 0 : promisedDrain;
        boolean isAnyEvent = names.confirm(ended, Completion.ofEvent(eventTimeNanos, sequence));
        boolean isAnyFile = uncertain.removeIf(file -> {
            file.horizon = file.drain <= ended ? sequence : Long.MAX_VALUE;
            return file.drain <= ended;
        });
        return isKept || isAnyEvent || isAnyFile;
    }

    // --- from the scan to the commit ---

    /// Returns the completed files and symlinks that still have to be proposed.
    ///
    /// @param parked the files that the reconciler has not examined since the last call. Their state, like that
    ///     of a proposed file, is looked up again only if they have been scanned in the meantime.
    public List<ClosedFile> waiting(Set<Inode> parked) {
        List<ClosedFile> waiting = new ArrayList<>();
        long nowNanos = clock.getAsLong();
        closed.values().removeIf(file -> {
            Item item = file.item;
            boolean isWaiting = item != null && (file.isProposed ? isProposed(item) : parked.contains(item.inode()));
            boolean isKept = (item != null && isWaiting && observation.isLatest(item)) || refresh(file);
            if (!isKept) {
                drop(file, item == null ? null : observation.item(item.inode()));
            } else if (!file.isProposed) {
                file.wait = file.wait.evaluatedAt(nowNanos);
                waiting.add(file);
            }
            return !isKept;
        });
        return waiting;
    }

    /// Records that the proposal of this file content did not take effect. If the file has a newer version by
    /// now, later changes have to wait for the newer version instead.
    void withdrawn(RelativePath path, Content content) {
        ClosedFile file = closed.get(path);
        if (file != null && file.item != null && !file.item.content().equals(content)) {
            file.first = Completion.EARLIEST;
        }
    }

    /// Updates a closed file from its latest scan result, and returns whether the file still has an uncommitted
    /// change.
    private boolean refresh(ClosedFile file) {
        Item item = file.item == null ? null : observation.item(file.item.inode());
        if (item == null
                || !isToPropose(
                        file.path, item, file.isNamed, file.isOrdered && (item.isRead() || isUnproposed(file)))) {
            return false;
        }
        file.item = item;
        file.isProposed = isProposed(item);
        file.isNamed &= !(file.isProposed && item.isOpen());
        file.isNew = !folder.undecided().contains(item.diskName())
                && !folder.undecided().contains(item.inode())
                && index.record(item.inode()) == null
                && index.at(item.diskName()) == null;
        return true;
    }

    private boolean isProposed(Item item) {
        IndexRecord agreed = folder.undecided().agreed(item.inode()).orElse(null);
        return agreed != null && isAs(item, agreed);
    }

    /// Returns whether the scanned version of the file is neither proposed nor recorded in the folder index.
    private boolean isUnproposed(ClosedFile file) {
        Item item = file.item;
        IndexRecord known = item == null
                ? null
                : folder.undecided().agreed(item.inode()).orElseGet(() -> index.record(item.inode()));
        return item == null || known == null || !isAs(item, known);
    }

    /// Returns whether the file has a change that is put in order. That excludes a file that is open for writing,
    /// unless it was just renamed or linked to this path, or is in an ordered directory.
    private boolean isToPropose(RelativePath path, Item item, boolean isNamed, boolean isOrdered) {
        if (item.content().isDirectory() || !observation.isDiffering(item.inode())) {
            return false;
        }
        IndexRecord record = index.record(item.inode());
        if (record != null && !record.diskName().equals(item.diskName())) {
            return true;
        }
        if (!item.isRead()) {
            return isNamed ? record == null || !item.hasContentOf(record) : isOrdered || !dirty.mayBeOpen(path);
        }
        boolean isChanged = record == null
                || !item.content().equals(record.content())
                || folder.undecided()
                        .content(item.inode())
                        .filter(proposed -> !proposed.equals(item.content()))
                        .isPresent();
        return isChanged && (isNamed || isOrdered || !item.isOpen());
    }

    private boolean isRenamed(Item item) {
        IndexRecord record = index.record(item.inode());
        return record != null && !record.diskName().equals(item.diskName());
    }

    private static boolean isAs(Item item, IndexRecord record) {
        return item.diskName().equals(record.diskName()) && item.hasContentOf(record);
    }

    public UnscannedFiles unscanned() {
        long nowNanos = clock.getAsLong();
        long oldestNanos = queue.onHeap()
                .findFirst()
                .filter(queue::isBulk)
                .map(Queued::sinceNanos)
                .orElse(nowNanos);
        return new UnscannedFiles(
                queue,
                walk,
                progress.update(walk, queue.size() + closed.size(), oldestNanos, nowNanos),
                observation.isOverfull(),
                nowNanos);
    }
}
