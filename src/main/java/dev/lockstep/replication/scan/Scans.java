package dev.lockstep.replication.scan;

import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.kind.ScanResult;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.order.OrderedDirectories;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.DirtyPaths.Use;
import dev.lockstep.replication.scan.ScanMemory.Watermark;
import dev.lockstep.replication.scan.UnreadWrites.Demand;
import dev.lockstep.replication.scan.UnreadWrites.Writes;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.FolderScanner;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.compare.LargeReads;
import dev.lockstep.replication.scan.compare.OpenFiles.Writers;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.scan.observed.Problems;
import dev.lockstep.replication.scan.observed.Subtree;
import dev.lockstep.replication.watch.Hint;
import dev.lockstep.replication.watch.RecentPaths;
import dev.lockstep.replication.watch.WatchScope;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Detects changes: decides which paths are compared with the folder index, and when. Only the control loop uses
/// this class.
///
/// An inotify event is only a [Hint]. Closed files are scanned in the order in which they were closed (see
/// [CloseOrder]). Open files are debounced by [DirtyPaths]. An existing file is scanned after 200 ms without a
/// write, and at the latest after 2 s. A new file is scanned when it is closed, after 20 s without a write, or at
/// the latest after 60 s. [FolderScanner] then compares the stat data with the index, and reads the file unless
/// `StampProof` shows that it is unchanged.
///
/// A lost event delays a change, but never loses it. The whole folder is scanned when the node starts, and when
/// the kernel's queue or [Hints] overflows. `Rescans` also scans the folder periodically. The pause is 50 times
/// the duration of the last scan, but at least 1 and at most 10 minutes. Without inotify, the folder is scanned
/// every 10 s.
///
/// Each path keeps the sequence number of its oldest unprocessed hint, because `sync` barriers wait for those
/// numbers.
public final class Scans {
    private static final int AT_ONCE = 256;
    /// The maximum time that one call of [#step] spends walking the folder, so that a full scan does not delay
    /// edits.
    private static final long STEP_NANOS_MAX = 20_000_000;
    /// The same limit during a bulk copy, whose files cannot be proposed until the walk has passed them.
    private static final long BULK_STEP_NANOS_MAX = 100_000_000;

    private static final int HINTS_AT_ONCE = 2048;
    private static final int VISITS_AT_ONCE = 2048;

    /// During a bulk copy, files that are saved in other directories may skip the scan queue. At most this many
    /// do so in each interval of `AHEAD_EVERY_NANOS`.
    private static final int AHEAD_AT_ONCE = 32;

    private static final long AHEAD_EVERY_NANOS = 50_000_000;

    /// In an ordered directory, a new file up to this size is replicated while it is open. It is probably a log.
    private static final long NEW_LOG_BYTES_MAX = 1 << 20;

    private static final long KEPT_POLL_NANOS = 20_000_000;
    private static final Logger log = LoggerFactory.getLogger(Scans.class);

    private final FolderScanner scanner;

    private final ObservedFolder folder;

    private final Events events;
    private final LongSupplier clock;

    private final DirectoryRenames renames;
    private final ScanMemory memory;

    private final CloseOrder order;
    private final DirtyPaths dirty;
    private final AttributeQueue attributes;
    /// The files that programs have started to write to since the last call of [#step].
    private final Set<RelativePath> begun = new HashSet<>();

    private final LargeReads largeReads;
    private final Replacements replacements;
    private final Walk walk;
    private final Listings listings;
    private final MissingFiles missing;
    private final FollowUps followUps;
    private final IgnoredTrees ignored;

    private final AwaitedHints awaited = new AwaitedHints();

    private long lastSequence;
    private long aheadNanos;

    /// Backpressure: how much more work the stages after the scan can accept.
    public enum Capacity {
        /// There is no limit, and all paths are scanned.
        PLENTY,
        /// Many scanned files are waiting to be proposed, so the scan stops advancing through the queue of
        /// closed files.
        CROWDED,
        /// Later stages can accept little work, so the files of a bulk copy are not scanned. Only files that
        /// are saved in other directories are scanned.
        SCARCE,
        NONE
    }

    /// The queue and the callbacks that connect the scan to the file watcher and to the latency statistics.
    ///
    /// @param drain flushes the inotify queue, and then runs the given task in the control loop
    /// @param listed is called, on any thread, for each directory that a rescan lists. It is not called if an
    ///     inotify event caused the listing.
    /// @param read is called after a written file has been scanned, with its path and the time of its first event
    /// @param closed is called when a program has closed a file that it had open for writing
    public record Events(
            Hints hints,
            Consumer<Runnable> drain,
            Consumer<RelativePath> listed,
            Consumer<RelativePath> refreshWatch,
            ObjLongConsumer<RelativePath> read,
            Consumer<RelativePath> closed) {}

    public Scans(
            ObservedFolder folder,
            CloseOrder order,
            FolderScanner scanner,
            LargeReads largeReads,
            Events events,
            Background background,
            LongSupplier clock) {
        this.scanner = scanner;
        this.attributes = new AttributeQueue(folder.observation().bounds());
        this.replacements = new Replacements(folder.observation());
        this.folder = folder;
        this.memory = new ScanMemory(folder, order, scanner, largeReads);
        this.events = events;
        this.ignored = new IgnoredTrees(folder, events.refreshWatch());
        this.renames = new DirectoryRenames(folder, order, largeReads, clock);
        this.order = order;
        this.dirty = order.dirty();
        this.walk = order.walk();
        this.largeReads = largeReads;
        this.aheadNanos = clock.getAsLong();
        this.clock = clock;
        this.listings = new Listings(scanner.lister(), walk, background, events.listed(), renames::visited);
        this.missing = new MissingFiles(folder, events, walk, clock, this::take);
        this.followUps =
                new FollowUps(folder, dirty, missing, listings, scanner.kinds().live());
    }

    // --- hints ---

    public void take(Hint hint) {
        // The watcher reports the first close after a rename into the folder as a part of that rename.
        if (hint instanceof Hint.Dirty(RelativePath path, Hint.Cause cause)
                && (cause == Hint.Cause.CLOSED || cause == Hint.Cause.MOVED_IN)) {

            events.closed().accept(path);
        }
        if (hint instanceof Hint.Dirty(RelativePath path, Hint.Cause cause)
                && kinds().live().take(path, cause)) {
            return;
        }
        scanner.openFiles().take(hint);
        if (isTooMuch(hint)) {
            eventsLost();
            return;
        }
        switch (hint) {
            case Hint.Dirty(RelativePath path, Hint.Cause cause) -> changed(path, cause);
            case Hint.DirtySubtree(RelativePath path) when path.isRoot() -> eventsLost();
            case Hint.DirtySubtree(RelativePath path) -> {
                order.left(path, ++lastSequence);
                if (!walk.takeMade(path)) {
                    walk.add(new Walk.Visit(path, lastSequence, Cause.EVENT));
                }
            }
            case Hint.Moved(RelativePath from, RelativePath to) -> {
                kinds().live().replaced(to);
                replacements.movedAway(from, clock.getAsLong());
                boolean _ = walk.takeMade(from);
                order.movedTo(from, to, ++lastSequence);
                dirty.now(from, lastSequence, clock.getAsLong(), Use.CLOSED);
                renames.toRepeat(from, to)
                        .filter(_ -> attributes.oldestSequence(new Subtree(from)) == Long.MAX_VALUE)
                        .ifPresentOrElse(looks -> followDirectory(to, looks), () -> movedTo(to));
                demandWritesBefore(from);
                demandWritesBefore(to);
            }
            case Hint.EverythingDirty(String reason) -> {
                log.atWarn().addKeyValue("reason", reason).log("inotify events were lost; rescanning the folder");
                eventsLost();
            }
            case Hint.Unwatched() -> {
                missing.unwatched();
                walk.forgetMade();
                folder();
            }
            case Hint.RootGone(String reason) -> {
                log.atError().addKeyValue("reason", reason).log("the folder was moved, unmounted or replaced");
                missing.folderGone();
            }
        }
    }

    /// Returns whether a change hint has to be dropped because too many paths are already waiting for a scan. A
    /// full scan then finds the change.
    ///
    /// Hints normally stay in their queue while too many paths are waiting. However, `sync` barriers and the
    /// check for missing files empty that queue regardless. Hints for saved files are never dropped, because
    /// their queue spills to disk.
    private boolean isTooMuch(Hint hint) {
        return switch (hint) {
            case Hint.Dirty(RelativePath _, Hint.Cause cause) when cause == Hint.Cause.CLOSED -> false;
            case Hint.Dirty _, Hint.DirtySubtree _, Hint.Moved _ ->
                dirty.heapBytes() + walk.heapBytes() >= 2 * DirtyPaths.BYTES_MAX;
            case Hint.EverythingDirty _, Hint.Unwatched _, Hint.RootGone _ -> false;
        };
    }

    /// Scans a replicated directory under its new name after a rename. The scan is immediate, so that the
    /// directory never appears to be missing.
    private void followDirectory(RelativePath to, List<RecentPaths.Look> looks) {
        order.left(to, lastSequence);
        scanner.begin();
        compare(to, lastSequence, Cause.EVENT);
        if (scanner.directoryAt(to) == null) {
            movedTo(to);
            return;
        }
        for (RecentPaths.Look look : looks) {
            walk.add(new Walk.Visit(
                    look.path(), ++lastSequence, Cause.LISTED, null, look.isDeep() ? Walk.ALL_LEVELS : 1));
        }
    }

    private void movedTo(RelativePath path) {
        if (order.renamedTo(path, lastSequence)) {
            return;
        }
        if (dirty.mayBeOpen(path)) {
            // The open file that had this name has been replaced, so do not wait for it to be closed.
            now(path, Use.CLOSED);
        }
        subtree(path);
    }

    private void eventsLost() {
        // A close event may be among the lost ones.
        dirty.assumeClosed(path -> scanner.openFiles().writers(path) != Writers.SOME, clock.getAsLong());
        walk.forgetMade();
        if (missing.wasUnwatched()) {
            folder();
        } else {
            missing.eventsLost();
            subtree(RelativePath.ROOT);
            order.scanBegins(lastSequence);
        }
    }

    private void changed(RelativePath path, Hint.Cause cause) {
        if (cause == Hint.Cause.CREATED && order.isCompleteWhenCreated(path)) {
            scanner.openFiles().take(new Hint.Dirty(path, Hint.Cause.MOVED_IN));
            order.closed(path, ++lastSequence, Cause.EVENT);
            return;
        }
        switch (cause) {
            case MODIFIED, CREATED -> {
                if (!dirty.contains(path)) {
                    begun.add(path);
                }
                modified(path, cause == Hint.Cause.CREATED ? Use.CREATED : Use.OPEN);
            }
            case DELETED, MOVED_OUT -> {
                if (cause == Hint.Cause.MOVED_OUT) {
                    replacements.movedAway(path, clock.getAsLong());
                    order.movedOut(path, ++lastSequence);
                } else {
                    order.left(path, ++lastSequence);
                }
                missing.deleted(path);
                boolean _ = walk.takeMade(path);
                dirty.now(path, lastSequence, clock.getAsLong(), Use.CLOSED);
                demandWritesBefore(path);
            }
            case CLOSED -> order.closed(path, ++lastSequence, Cause.WRITTEN);
            case MOVED_IN -> {
                if (isPending(path) || !scanner.echoes().isOfRename(path)) {
                    order.closed(path, ++lastSequence, Cause.MOVED);
                    demandWritesBefore(path);
                }
            }
            case ATTRIBUTES -> {
                if (scanner.echoes().takeAttributes(path) && !isPending(path)) {
                    return;
                }
                if (dirty.size() >= folder.observation().bounds().sliceMax()
                        && !isPending(path)
                        && !order.isOrdered(path)) {
                    attributes.add(path, ++lastSequence);
                } else {
                    now(path, Use.NONE);
                }
                order.attributesChanged(path, lastSequence);
            }
        }
    }

    private void modified(RelativePath path, Use use) {
        if (order.writes().demandFor(path) == Demand.NAME_CHANGE) {
            dirty.later(path, ++lastSequence, clock.getAsLong(), 0, use);
        } else {
            dirty.whenSettled(path, ++lastSequence, clock.getAsLong(), use);
        }
        if (!isReserved(path)) {
            order.modified(path, lastSequence);
        }
    }

    /// Has the open files of an ordered directory read, because the path in it was renamed or deleted.
    private void demandWritesBefore(RelativePath path) {
        if (order.writes().paths().isEmpty()) {
            return;
        }
        order.names()
                .orderedAbove(path)
                .ifPresent(directory -> order.writes()
                        .demand(directory, open -> dirty.now(open, lastSequence, clock.getAsLong(), Use.CLOSED)));
    }

    private void now(RelativePath path, Use use) {
        dirty.now(path, ++lastSequence, clock.getAsLong(), use);
    }

    public void now(RelativePath path) {
        order.abandon(path);
        order.hurry(path);
        now(path, Use.NONE);
    }

    /// Reads a file even if its stat data is unchanged, unless it has been read since this node wrote it.
    public void reread(RelativePath path) {
        now(path, Use.CLOSED);
    }

    /// Scans a path again, because the proposal for that file did not take effect.
    public void withdrawn(RelativePath path, Content content) {
        order.withdrawn(path, content);
        now(path);
    }

    /// Schedules a second scan of a file, for use once the result of the file's proposal is known.
    ///
    /// The second scan is needed if the file was open during the first scan, or had changed just before it. A
    /// program may then have written to the file through a memory mapping, which causes no inotify event.
    public void later(RelativePath path) {
        dirty.later(path, ++lastSequence, clock.getAsLong(), DirtyPaths.SETTLE_NANOS, Use.NONE);
    }

    /// Records that this node has appended to a file. The append causes inotify events, which make the node read
    /// the file again. For a large file, this call delays that read.
    public void appended(RelativePath path, IndexRecord file) {
        if (file.stamp().sizeBytes() > SmallContents.EACH_BYTES_MAX) {
            followUps.growing().onAppended(path, file.inode(), file.stamp().sizeBytes(), clock.getAsLong());
        }
    }

    /// Records that this node has created a directory and started to watch it while it was still empty. The
    /// directory then does not have to be listed when its creation event arrives.
    public void made(RelativePath directory) {
        walk.made(directory);
    }

    /// Records that this node has changed the attributes of a file, so that the event of that needs no comparison.
    public void setAttributes(RelativePath path, Inode file) {
        scanner.echoes().expectAttributes(path, file);
    }

    /// Schedules a scan of a path and of everything below it.
    public void subtree(RelativePath path) {
        walk.add(new Walk.Visit(path, ++lastSequence, Cause.EVENT));
    }

    /// Like [#subtree], but for a path that changed without an inotify event. The scan assumes that programs may
    /// still be writing to the files.
    public void unexpected(RelativePath path) {
        walk.add(new Walk.Visit(path, ++lastSequence, Cause.SCAN));
    }

    /// Schedules a scan of the whole folder, to find changes that caused no inotify event.
    public void folder() {
        // Close events can be lost unnoticed, too. Without evidence of a loss, only a lease counts as proof.
        dirty.assumeClosed(path -> scanner.openFiles().writers(path) == Writers.NONE, clock.getAsLong());
        missing.folderScanBegins();
        if (folder.observation().isComplete()) {
            kinds().live().forgetMissing();
        }
        expectFiles();
        walk.add(new Walk.Visit(RelativePath.ROOT, ++lastSequence, Cause.SCAN));
        order.scanBegins(lastSequence);
    }

    private void expectFiles() {
        if (missing.wasUnwatched()) {
            order.expectFiles();
        }
    }

    /// Schedules an immediate scan of all changed paths in the subtree, because a `sync` barrier is waiting for
    /// them. This includes files that are still being written.
    public void allNow(Subtree subtree) {
        events.hints().take(Integer.MAX_VALUE).forEach(this::take);
        scanner.openFiles().paths().stream()
                .filter(path -> subtree.contains(path) && !isPending(path))
                .forEach(this::now);
        kinds().live().demand(subtree.top());
        kinds().live().takeDue(this::reread);
        ignored.takeDue(this::subtree);
        awaited.add(subtree, lastSequence, this::hasScanned);
        dirty.allNow(subtree, clock.getAsLong());
    }

    // --- comparing ---

    /// Processes a batch of change hints, and scans some of the paths that are due.
    ///
    /// @return whether the scan made progress, so that reconciling again may find more work
    public boolean step(Capacity capacity) {
        scanner.begin();

        // The event of a save may be behind those of bulk work, so events are taken before anything is read.
        long untilNanos = clock.getAsLong() + 2 * BULK_STEP_NANOS_MAX;
        while (takeHints() && clock.getAsLong() - untilNanos < 0) {
            begun.removeIf(path -> !dirty.mayBeOpen(path));
        }
        begun.stream()
                .filter(path -> dirty.mayBeOpen(path) && !memory.isAbove(Watermark.FULL))
                .forEach(path -> isUnfinished(path, Use.OPEN));
        begun.clear();
        kinds().live().takeDue(this::reread);
        ignored.takeDue(this::subtree);
        boolean isAny = compareHurried();
        if (capacity.compareTo(Capacity.CROWDED) <= 0) {
            isAny |= compareAllDue();
            isAny |= walk();
            isAny |= !memory.isAbove(readingMark())
                    && compareClosed(order.takeNext(AT_ONCE, capacity == Capacity.CROWDED), false);
        }
        if (mayReadAhead(capacity) && clock.getAsLong() - aheadNanos >= 0) {
            aheadNanos = clock.getAsLong() + AHEAD_EVERY_NANOS;
            isAny |= compareClosed(order.besideBulkCopy(AHEAD_AT_ONCE, memory.isAbove(Watermark.LOW)), true);
        }
        missing.step();
        renames.step();
        boolean areRenamesKnown = !replacements.isAnyAwaited(clock.getAsLong())
                && missing.areEventsHandled()
                && !walk.isUnderWay()
                && dirty.untilDue(clock.getAsLong()) > 0;
        isAny |= folder.observation()
                .setKnown(areRenamesKnown, areRenamesKnown && order.queue().size() == 0);
        return confirmOrder() || isAny;
    }

    /// Scans the queued files that other changes are waiting for. A file that is in memory already needs no more.
    private boolean compareHurried() {
        boolean isAny = false;
        for (ScanQueue.Queued file : order.takeHurried()) {
            if (order.isTracked(file.path()) || !memory.isAbove(isAny ? Watermark.LOW : Watermark.HIGH)) {
                compareQueued(file, false);
                isAny = true;
            }
        }
        return isAny;
    }

    /// Returns how far the queue may fill the memory. While the walk is finding more files, most files that are
    /// read would only wait for it.
    private Watermark readingMark() {
        return isFindingMore() ? Watermark.LOW : Watermark.FULL;
    }

    private boolean mayReadAhead(Capacity capacity) {
        return capacity != Capacity.NONE && order.queue().size() > 0 && !memory.isAbove(Watermark.HIGH);
    }

    /// Takes a batch of hints, and returns whether more may be waiting.
    private boolean takeHints() {
        List<Hint> hints = canTakeHints() ? events.hints().take(HINTS_AT_ONCE) : List.of();
        for (int i = 0; i < hints.size(); i++) {
            // If a write follows the creation directly, the file is not a new hard link. Skipping the creation
            // event avoids checking the file for open writers.
            boolean isRedundant = hints.get(i) instanceof Hint.Dirty(RelativePath _, Hint.Cause cause)
                    && cause == Hint.Cause.CREATED
                    && i + 1 < hints.size()
                    && hints.get(i).isReplacedBy(hints.get(i + 1));
            if (!isRedundant) {
                take(hints.get(i));
            }
        }
        return hints.size() == HINTS_AT_ONCE;
    }

    private boolean canTakeHints() {
        return dirty.heapBytes() + walk.heapBytes() < DirtyPaths.BYTES_MAX;
    }

    /// Finalizes the order of the changes that were seen before the last completed flush of the inotify queue.
    /// Then starts another flush if the order of any change is still uncertain.
    private boolean confirmOrder() {
        boolean isAny = order.confirm(lastSequence);
        order.drain();
        return order.confirm(lastSequence) || isAny;
    }

    /// Due paths get more of a turn than queued files. Until all are compared, a renamed file may still turn up,
    /// so a file that has replaced another one cannot be proposed.
    private boolean compareAllDue() {
        long nowNanos = clock.getAsLong();
        attributes.takeSlice((path, sequence) -> dirty.now(path, sequence, nowNanos, Use.NONE));
        int left = Math.min(dirty.size(), HINTS_AT_ONCE);
        boolean isAny = false;
        while (left > 0 && compareDue(nowNanos)) {
            isAny = true;
            left = clock.getAsLong() - nowNanos < BULK_STEP_NANOS_MAX ? left - AT_ONCE : 0;
        }
        return isAny;
    }

    private boolean compareDue(long nowNanos) {
        List<DirtyPaths.DirtyPath> due = dirty.take(nowNanos, AT_ONCE);
        for (DirtyPaths.DirtyPath one : due) {
            boolean isWritten = one.use().isWritten();
            if (!awaited.contains(one.path(), one.sequence())
                    && isUnfinished(one.path(), one.use())
                    && !isReadWhileOpen(one.path())) {
                dirty.whenFinished(one, nowNanos);
            } else {
                compareOrPostpone(
                        new Walk.Visit(one.path(), one.sequence(), isWritten ? Cause.WRITTEN : Cause.EVENT),
                        Watermark.FULL);
            }
            if (isWritten) {
                walkIfDirectory(one.path(), one.sequence());
            }
            if (isWritten && !dirty.contains(one.path())) {
                events.read().accept(one.path(), one.firstNanos());
            }
        }
        return !due.isEmpty();
    }

    private boolean isReadWhileOpen(RelativePath path) {
        Stamp stamp = order.isOrdered(path) ? folder.stat(path) : null;
        return stamp != null
                && (stamp.sizeBytes() <= NEW_LOG_BYTES_MAX || order.writes().isDemanded(path) || order.isTracked(path));
    }

    private boolean walk() {
        long untilNanos = clock.getAsLong()
                + (isFindingMore() && size() >= BulkWork.CHANGES_MIN ? BULK_STEP_NANOS_MAX : STEP_NANOS_MAX);
        int compared = 0;
        int visits = 0;
        while (compared < AT_ONCE && visits < VISITS_AT_ONCE && walk.hasNext() && clock.getAsLong() - untilNanos < 0) {
            Walk.Visit visit = walk.next();
            visits++;
            if (visit.closing() == null) {
                compared++;
                visit(visit);
            } else {
                order.listed(visit, visit.closing());
                expectFiles();
            }
        }
        listings.flush();
        return visits > 0;
    }

    private boolean compareClosed(List<ScanQueue.Queued> files, boolean areAhead) {
        long begunNanos = clock.getAsLong();
        for (ScanQueue.Queued file : files) {
            if (!memory.isAbove(areAhead ? Watermark.HIGH : readingMark())) {
                compareQueued(file, areAhead);
            }
            if (clock.getAsLong() - begunNanos > 2 * BULK_STEP_NANOS_MAX) {
                break;
            }
        }
        return !files.isEmpty();
    }

    private void compareQueued(ScanQueue.Queued file, boolean isAhead) {
        RelativePath path = file.path();
        if ((dirty.mayBeOpen(path) || largeReads.paths().contains(path) || order.isReadVersionKept(path))
                && order.isOrdered(path)) {
            // The file cannot be read now, and the version that was read before must not take this position.
            boolean isNamed = file.form() == ScanQueue.Queued.Form.NAMED_FILE && dirty.mayBeOpen(path);
            order.queue().remove(path);
            order.writes()
                    .add(
                            path,
                            new Writes(
                                    file.first(),
                                    file.closing(),
                                    isNamed ? Demand.NAME_CHANGE : Demand.SKIPPED_VERSION));
            dirty.now(
                    path,
                    file.sequence(),
                    clock.getAsLong(),
                    dirty.mayBeOpen(path) && !isNamed && !awaited.contains(path, file.sequence())
                            ? Use.NONE
                            : Use.CLOSED);
            return;
        }
        order.take(file, isAhead);
        if (largeReads.paths().contains(path)) {
            // The read began before the file was closed. Later files have to wait for the file from now on.
            var _ = scanner.notice(path, true);
            order.compared(new Walk.Visit(path, file.sequence(), file.cause()), scanner.observed(path), lastSequence);
        }
        compare(file.path(), file.sequence(), file.cause());
        if (file.form() != ScanQueue.Queued.Form.DIRECTORY) {
            walkIfDirectory(file.path(), file.sequence());
        }
        if (file.cause() == Cause.WRITTEN && !dirty.contains(file.path())) {
            events.read().accept(file.path(), file.sinceNanos());
        }
    }

    /// If the path is a directory, schedules a scan of everything below it. This is needed when a directory has
    /// replaced a file that was waiting in the scan queue, because other directory walks skip queued paths.
    private void walkIfDirectory(RelativePath path, long sequence) {
        if (!path.isRoot() && scanner.probe().directoryAt(path) != null) {
            walk.add(new Walk.Visit(path, sequence, Cause.EVENT));
        }
    }

    /// Returns whether the path is a new file that a program may still be writing. As a side effect, records that
    /// the file exists, so that no other file is written under its name.
    private boolean isUnfinished(RelativePath path, Use use) {
        return (use == Use.CREATED || use == Use.OPEN)
                && !path.isRoot()
                && !isReserved(path)
                && followUps.growing().restNanos(path, false, clock.getAsLong()) == 0
                && scanner.notice(path, use == Use.OPEN) instanceof ScanResult.Unsettled;
    }

    private void visit(Walk.Visit visit) {
        RelativePath path = visit.path();
        renames.visited(visit);
        if (!path.isRoot()) {
            if (isReserved(path)) {
                return;
            }
            compareOrPostpone(visit, Watermark.LOW);
        }
        Inode directory = scanner.probe().directoryAt(path);
        if (directory != null && visit.levels() > 0) {
            boolean _ = ignored.refresh(path);
            listings.add(visit, directory);
        }
    }

    private boolean isReserved(RelativePath path) {
        return folder.root().disks().isReserved(folder.root(), path);
    }

    /// Compares a path, or queues it if the scanned changes exceed the given part of their memory.
    private void compareOrPostpone(Walk.Visit visit, Watermark mark) {
        RelativePath path = visit.path();
        long sequence = visit.sequence();
        ScanQueue.Queued queued = order.queue().get(path);
        if (queued != null && queued.form() == ScanQueue.Queued.Form.DIRECTORY) {
            // A queued path is skipped, but a directory may have to be listed again.
            order.queue().remove(path);
            sequence = Math.min(sequence, queued.sequence());
            queued = null;
        }
        boolean isIdle = queued == null && !path.isRoot() && !dirty.mayBeOpen(path) && !isReserved(path);
        if (isIdle && memory.postpone(new Walk.Visit(path, sequence, visit.cause()), mark, lastSequence)) {
            renames.compared(path);
        } else {
            compare(path, sequence, visit.cause());
        }
    }

    private void compare(RelativePath path, long sequence, Cause cause) {
        if (path.isRoot()
                || isReserved(path)
                || largeReads.paths().contains(path)
                || order.covers(path, sequence, cause)) {
            return;
        }
        if (dirty.mayBeOpen(path)) {
            // The file is scanned when it is closed, or immediately if a `sync` barrier is waiting for it.
            dirty.now(path, sequence, clock.getAsLong(), awaited.contains(path, sequence) ? Use.CLOSED : Use.NONE);
            return;
        }
        if (path.depth() == 1
                && FolderRules.FILES.contains(path.name())
                && folder.rules().read()) {
            // The ignore rules have changed, so files that were ignored before may have to be replicated.
            subtree(RelativePath.ROOT);
        }
        long nowNanos = clock.getAsLong();
        long restNanos = order.writes().paths().contains(path) && order.isReadVersionKept(path)
                ? KEPT_POLL_NANOS
                : order.isAwaitedInOrder(path)
                        ? 0
                        : followUps.growing().restNanos(path, awaited.contains(path, sequence), nowNanos);
        if (restNanos > 0) {
            dirty.later(path, sequence, nowNanos, restNanos, Use.CLOSED);
            return;
        }
        long reviewed = changing().review(path, sequence, nowNanos);
        long pauseNanos = awaited.contains(path, reviewed) ? 0 : changing().restNanos(path, nowNanos);
        if (pauseNanos > 0) {
            order.writes().remove(path);
            order.compared(new Walk.Visit(path, reviewed, cause), null, reviewed);
            dirty.later(path, reviewed, nowNanos, pauseNanos, Use.CLOSED);
        } else {
            compareNow(path, reviewed, cause, nowNanos);
        }
    }

    private void compareNow(RelativePath path, long sequence, Cause cause, long nowNanos) {
        renames.compared(path);
        LargeReads.Finished large = largeReads.take(path);
        boolean mayGrow = order.writes().demandFor(path) == Demand.NAME_CHANGE
                || (order.writes().paths().contains(path)
                        && order.isOrdered(path)
                        && folder.observation().recordedAt(path) != null);
        ScanResult result = scanner.compare(path, cause, mayGrow);
        if (!(result instanceof ScanResult.Unsettled
                || (result instanceof ScanResult.Grown grown && grown.isBehind()))) {
            order.readWrites(path);
        }
        scanner.takeOtherLinks(other -> {
            order.hurry(other);
            dirty.now(other, sequence, nowNanos, Use.NONE);
        });
        Item item = result instanceof ScanResult.Unreadable ? null : scanner.observed(path);
        order.compared(new Walk.Visit(path, sequence, cause), item, lastSequence);
        if (OrderedDirectories.isMarker(path.name()) && item != null && item.isRead() && !item.isOpen()) {
            // The directory may not have been known to be ordered when the events arrived.
            demandWritesBefore(path);
        }
        changing().compared(path, item, result, () -> ++lastSequence, nowNanos);
        if (result instanceof ScanResult.Large file) {
            read(path, sequence, file);
        } else if (result instanceof ScanResult.Unsettled && cause == Cause.SCAN && isClosedInOrder(path)) {
            // The whole directory waits for the file, so it is not given the usual time to settle.
            dirty.later(path, sequence, nowNanos, KEPT_POLL_NANOS, Use.NONE);
        } else {
            followUps.take(new Walk.Visit(path, sequence, cause), result, large, nowNanos);
        }
    }

    private boolean isClosedInOrder(RelativePath path) {
        return order.isOrdered(path) && scanner.openFiles().writers(path) == Writers.NONE;
    }

    private void read(RelativePath path, long sequence, ScanResult.Large file) {
        long begunSequence = ++lastSequence;
        largeReads.begin(path, file, sequence, begunSequence, isRead -> {
            if (isRead) {
                dirty.now(path, sequence, clock.getAsLong(), Use.CLOSED);
            } else {
                order.readFailed(path, begunSequence);
                dirty.whenSettled(path, sequence, clock.getAsLong(), Use.NONE);
            }
        });
    }

    /// Scans a path immediately, and returns whether it has neither an unproposed change nor a pending proposal.
    public boolean compareWithRecord(RelativePath path) {
        scanner.beginRequests();
        ScanQueue.Queued file = order.queue().get(path);
        if (file == null) {
            compare(path, lastSequence, Cause.EVENT);
        } else {
            compareQueued(file, false);
        }
        return !dirty.contains(path) && !largeReads.paths().contains(path) && scanner.isAsRecorded(path);
    }

    /// Returns whether an ignored file exists at the path.
    public boolean isLeftOut(RelativePath path) {
        scanner.begin();
        return scanner.isLeftOut(path);
    }

    // --- status ---

    /// Returns the nanoseconds until the next scan of a path is due, or [Long#MAX_VALUE] if no path is waiting.
    public long restNanos(Capacity capacity) {
        long nowNanos = clock.getAsLong();
        boolean isScanning = capacity.compareTo(Capacity.CROWDED) <= 0;
        if (missing.isCounting()
                || ignored.isDue()
                || order.isAnyHurried()
                || order.isDrainDue()
                || (events.hints().size() > 0 && canTakeHints())
                || (isScanning && (walk.hasNext() || attributes.size() > 0))
                || (isScanning
                        && !memory.isAbove(readingMark())
                        && !order.next(1, capacity == Capacity.CROWDED).isEmpty())) {
            return 0;
        }
        long aheadInNanos = !mayReadAhead(capacity) ? Long.MAX_VALUE : Math.max(0, aheadNanos - nowNanos);
        long restNanos = Math.min(
                aheadInNanos, Math.min(renames.restNanos(), kinds().live().restNanos(nowNanos)));
        return isScanning
                ? Math.min(restNanos, Math.min(dirty.untilDue(nowNanos), replacements.restNanos(nowNanos)))
                : restNanos;
    }

    public Optional<LocalChange.Unscanned> stateOf(RelativePath path) {
        return Optional.ofNullable(
                dirty.contains(path) ? dirty.get(path) : order.queue().get(path));
    }

    public void checkInvariants() {
        dirty.checkInvariants();
        order.checkInvariants();
        order.writes().paths().forEach(path -> Invariant.check(isPending(path), "a written file will be read", path));
    }

    /// Returns whether the path may have changed and is still waiting to be scanned.
    public boolean isPending(RelativePath path) {
        return stateOf(path).isPresent() || largeReads.paths().contains(path);
    }

    /// Returns whether paths of a bulk change of attributes are waiting for their scan.
    public boolean hasQueuedAttributes() {
        return attributes.size() > 0;
    }

    /// Returns whether a program has written to the file and has not closed it yet.
    public boolean mayBeOpen(RelativePath path) {
        return dirty.mayBeOpen(path);
    }

    /// Returns whether a directory was just moved away and may be about to be replaced. See [Replacements].
    public boolean isReplacementAwaited() {
        return replacements.isAnyAwaited(clock.getAsLong());
    }

    public boolean isWalking() {
        return walk.isUnderWay() || order.queue().hasScanned() || missing.isCounting();
    }

    /// Returns whether the directories that are still to be scanned probably contain changes. That is the case if
    /// an inotify event caused the scan, or if the folder was not watched for a while. It is not the case during
    /// a periodic scan.
    public boolean isFindingMore() {
        return walk.isUnderWay() && (missing.wasUnwatched() || walk.isAfterEvent());
    }

    public long lastSequence() {
        return lastSequence;
    }

    /// Returns whether all change hints in the subtree up to `sequence` have been processed.
    public boolean hasScanned(Subtree subtree, long sequence) {
        // While all changes are halted, a barrier reports the halt instead of waiting for them.
        return !order.queue().hasAnyUpTo(subtree, sequence, !folder.guard().isHaltedForAge())
                && attributes.oldestSequence(subtree) > sequence
                && largeReads.oldestSequence(subtree) > sequence
                && dirty.oldestSequence(subtree) > sequence
                && walk.oldestSequence(subtree) > sequence;
    }

    public int size() {
        return dirty.size()
                + attributes.size()
                + order.queue().size()
                + order.queue().blockedSize()
                + largeReads.paths().size();
    }

    public List<RelativePath> some(int limit) {
        List<RelativePath> some = new ArrayList<>(dirty.some(limit));
        order.queue().onHeap().limit(limit - some.size()).forEach(file -> some.add(file.path()));
        largeReads.paths().stream().limit(limit).forEach(some::add);
        return some;
    }

    public FileKinds kinds() {
        return scanner.kinds();
    }

    /// Returns the files that programs have written to, and have not closed.
    public List<RelativePath> openFiles() {
        return scanner.openFiles().paths();
    }

    public WatchScope watchScope() {
        return ignored;
    }

    public List<Problem> droppedBits() {
        return scanner.droppedBits().some();
    }

    public ScanMemory memory() {
        return memory;
    }

    /// Returns whether directories are being listed, or missing files are being counted.
    public boolean isSearching() {
        return walk.isUnderWay() || missing.isCounting();
    }

    public Problems unsupported() {
        return listings.unsupported();
    }

    public ChangingFiles changing() {
        return followUps.changing();
    }

    public Problems unreadable() {
        return listings.unreadable();
    }
}
