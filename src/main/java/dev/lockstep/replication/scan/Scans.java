package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.DirtyPaths.Use;
import dev.lockstep.replication.scan.compare.Background;
import dev.lockstep.replication.scan.compare.FolderScanner;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.compare.LargeReads;
import dev.lockstep.replication.scan.compare.ScanResult;
import dev.lockstep.replication.scan.compare.SmallContents;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import dev.lockstep.replication.scan.observed.Problems;
import dev.lockstep.replication.scan.observed.Subtree;
import dev.lockstep.replication.watch.Hint;
import dev.lockstep.replication.watch.RecentPaths;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Change detection: decides which paths are compared with the disk, and when. Owned by the control loop.
///
/// An inotify event is only a [Hint]. A closed file is compared in its turn ([CloseOrder]). An open one is debounced
/// by [DirtyPaths]: 200 ms of quiet, at most 2 s; a new one until it is closed, quiet for 20 s, or 60 s old. Then
/// [FolderScanner] compares its stamp with the index, and reads it unless `StampProof` trusts the stamp.
///
/// Lost events delay a change but do not lose it. The whole folder is scanned at the start, when the kernel's queue
/// or [Hints] overflow, and by `Rescans` after a pause of 50 times the last scan, between 1 and 10 minutes; without
/// inotify, every 10 s. Every path keeps the sequence number of its first hint; barriers wait for these numbers.
public final class Scans {
    private static final int AT_ONCE = 256;
    /// Limits the walk through a large folder in one step, so that edits need not wait for it.
    private static final long STEP_NANOS_MAX = 20_000_000;

    private static final int HINTS_AT_ONCE = 2048;
    private static final int VISITS_AT_ONCE = 2048;
    /// While files wait for their turn, so many that are beside the flood are compared ahead, at this interval.
    private static final int AHEAD_AT_ONCE = 32;

    private static final long AHEAD_EVERY_NANOS = 50_000_000;

    private static final Logger log = LoggerFactory.getLogger(Scans.class);

    private final FolderScanner scanner;
    private final Observation observation;

    private final FolderRoot root;

    private final Events events;
    private final LongSupplier clock;

    private final DirectoryRenames renames;
    private final FolderRules rules;

    private final CloseOrder order;
    private final DirtyPaths dirty;
    /// Files that programs have begun to write to since the last step.
    private final Set<RelativePath> begun = new HashSet<>();

    private final LargeReads largeReads;
    private final Replacements replacements;
    private final GrowingFiles growing;
    private final Walk walk;
    private final Listings listings;
    private final MissingFiles missing;
    private final FollowUps followUps;

    private final AwaitedHints awaited = new AwaitedHints();

    private long lastSequence;
    private long aheadNanos;

    /// How much room the stages after the scan have.
    public enum Capacity {
        /// For all paths.
        PLENTY,
        /// Not for more closed files in their order.
        CROWDED,
        /// Only for files beside a flood.
        SCARCE,
        NONE
    }

    /// The events that scans take and give.
    ///
    /// @param drain runs a task in the loop once `hints` has the events of all changes before the call
    /// @param listed takes each directory that a scan lists without a hint; called by any thread
    /// @param read takes each written path after its comparison, with the time of its first hint
    public record Events(
            Hints hints, Consumer<Runnable> drain, Consumer<RelativePath> listed, ObjLongConsumer<RelativePath> read) {}

    public Scans(
            ObservedFolder folder,
            CloseOrder order,
            FolderScanner scanner,
            LargeReads largeReads,
            Events events,
            Background background,
            LongSupplier clock) {

        this.scanner = scanner;
        this.observation = folder.observation();
        this.replacements = new Replacements(observation);
        this.growing = new GrowingFiles(folder.root(), observation);

        this.root = folder.root();

        this.rules = folder.rules();

        this.events = events;
        this.renames = new DirectoryRenames(folder, order, largeReads, clock);
        this.order = order;
        this.dirty = order.dirty();
        this.walk = order.walk();
        this.largeReads = largeReads;
        this.aheadNanos = clock.getAsLong();
        this.clock = clock;
        this.listings = new Listings(scanner.lister(), walk, background, events.listed(), renames::visited);
        this.missing = new MissingFiles(folder, events.hints(), walk, clock, events.drain(), this::take);
        this.followUps = new FollowUps(folder, dirty, growing, missing, listings);
    }

    // --- hints ---

    public void take(Hint hint) {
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
                replacements.movedAway(from, clock.getAsLong());
                boolean _ = walk.takeMade(from);
                order.movedTo(from, to, ++lastSequence);
                dirty.now(from, lastSequence, clock.getAsLong(), Use.CLOSED);
                renames.toRepeat(from, to).ifPresentOrElse(looks -> followDirectory(to, looks), () -> movedTo(to));
            }
            case Hint.EverythingDirty(String reason) -> {
                log.atWarn().addKeyValue("reason", reason).log("events were lost; rescanning the folder");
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

    /// Whether a hint has to be dropped, because too many paths wait already. Barriers and missing files take hints
    /// without waiting for room. Saved files are dropped last: the scan would reach them minutes later.
    private boolean isTooMuch(Hint hint) {
        return switch (hint) {
            case Hint.Dirty(RelativePath _, Hint.Cause cause)
            when cause == Hint.Cause.CLOSED -> order.queue().size() >= 2 * ScanQueue.FILES_MAX;
            case Hint.Dirty _, Hint.DirtySubtree _, Hint.Moved _ ->
                dirty.size() + walk.size() >= 2 * DirtyPaths.PATHS_MAX;
            case Hint.EverythingDirty _, Hint.Unwatched _, Hint.RootGone _ -> false;
        };
    }

    /// The directory is compared at once, so that it is never missing in between.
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
            // Another file had the name until now.
            now(path, Use.CLOSED);
        }
        subtree(path);
    }

    private void eventsLost() {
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
                dirty.whenSettled(
                        path, ++lastSequence, clock.getAsLong(), cause == Hint.Cause.CREATED ? Use.CREATED : Use.OPEN);
                order.written(path, lastSequence);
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
            }
            case CLOSED -> order.closed(path, ++lastSequence, Cause.WRITTEN);
            case MOVED_IN -> order.closed(path, ++lastSequence, Cause.MOVED);
            case ATTRIBUTES -> {
                now(path, Use.NONE);
                order.attributesChanged(path, lastSequence);
            }
        }
    }

    private void now(RelativePath path, Use use) {
        dirty.now(path, ++lastSequence, clock.getAsLong(), use);
    }

    public void now(RelativePath path) {
        order.hurry(path);
        now(path, Use.NONE);
    }

    /// The proposal of a content at the path has not taken effect.
    public void withdrawn(RelativePath path, Content content) {
        order.withdrawn(path, content);
        now(path);
    }

    /// Compares a file once more after its proposal was decided, if its stamp was racy or it was open: writes through a
    /// memory mapping have no event.
    public void later(RelativePath path) {
        dirty.later(path, ++lastSequence, clock.getAsLong(), DirtyPaths.SETTLE_NANOS, Use.NONE);
    }

    /// This node has appended to a file. Its events have a large one read again, but not at once.
    public void appended(RelativePath path, IndexRecord file) {
        if (file.stamp().sizeBytes() > SmallContents.EACH_BYTES_MAX) {
            growing.onAppended(path, file.inode(), file.stamp().sizeBytes(), clock.getAsLong());
        }
    }

    /// This node has made a directory, and the watch reports every entry that it gets: its own event needs no walk.
    public void made(RelativePath directory) {
        walk.made(directory);
    }

    /// Compares a path and everything below it.
    public void subtree(RelativePath path) {
        walk.add(new Walk.Visit(path, ++lastSequence, Cause.EVENT));
    }

    /// Like [#subtree], for a path that differed from its observation: programs may still be writing there.
    public void unexpected(RelativePath path) {
        walk.add(new Walk.Visit(path, ++lastSequence, Cause.SCAN));
    }

    /// Scans the whole folder, for changes without a hint.
    public void folder() {
        missing.folderScanBegins();
        expectFiles();
        walk.add(new Walk.Visit(RelativePath.ROOT, ++lastSequence, Cause.SCAN));
        order.scanBegins(lastSequence);
    }

    private void expectFiles() {
        if (missing.wasUnwatched()) {
            order.expectFiles();
        }
    }

    /// Makes the paths with a hint due, even of files that are still being written, because a barrier waits for them.
    public void allNow(Subtree subtree) {
        events.hints().take(Integer.MAX_VALUE).forEach(this::take);
        awaited.add(subtree, lastSequence, this::oldestSequence);
        dirty.allNow(subtree, clock.getAsLong());
    }

    // --- comparing ---

    /// Takes hints, and compares some paths.
    ///
    /// @return whether a plan may find more to do
    public boolean step(Capacity room) {
        scanner.begin();
        takeHints();
        begun.stream().filter(dirty::mayBeOpen).forEach(path -> isUnfinished(path, Use.OPEN));
        begun.clear();
        boolean isAny = compareClosed(order.takeHurried(), false);
        if (room.compareTo(Capacity.CROWDED) <= 0) {
            isAny |= compareDue();
            isAny |= walk();
            isAny |= compareClosed(order.takeNext(AT_ONCE, room == Capacity.CROWDED), false);
        }
        if (room != Capacity.NONE && order.queue().size() > 0 && clock.getAsLong() - aheadNanos >= 0) {
            aheadNanos = clock.getAsLong() + AHEAD_EVERY_NANOS;
            isAny |= compareClosed(
                    order.queue().besideFlood(AHEAD_AT_ONCE).stream()
                            .filter(order::mayCompare)
                            .toList(),
                    true);
        }
        missing.step();
        renames.step();
        boolean areRenamesKnown = !replacements.isAnyAwaited(clock.getAsLong())
                && missing.areEventsHandled()
                && !walk.isUnderWay()
                && dirty.untilDue(clock.getAsLong()) > 0
                && hasRoomForFiles();
        isAny |= observation.setKnown(
                areRenamesKnown, areRenamesKnown && order.queue().size() == 0);
        return confirmOrder() || isAny;
    }

    private boolean hasRoomForFiles() {
        return order.queue().size() < ScanQueue.FILES_MAX;
    }

    private void takeHints() {
        List<Hint> hints = hasRoomForHints() ? events.hints().take(HINTS_AT_ONCE) : List.of();
        for (int i = 0; i < hints.size(); i++) {
            // A file that is written to right after its creation need not be probed: it was not linked.
            boolean isRedundant = hints.get(i) instanceof Hint.Dirty(RelativePath _, Hint.Cause cause)
                    && cause == Hint.Cause.CREATED
                    && i + 1 < hints.size()
                    && hints.get(i).isReplacedBy(hints.get(i + 1));
            if (!isRedundant) {
                take(hints.get(i));
            }
        }
    }

    private boolean hasRoomForHints() {
        return dirty.size() + walk.size() < DirtyPaths.PATHS_MAX && hasRoomForFiles();
    }

    /// A second drain follows at once: files that were read during the first one need it.
    private boolean confirmOrder() {
        boolean isAny = order.confirm(lastSequence);
        order.drain();
        return order.confirm(lastSequence) || isAny;
    }

    private boolean compareDue() {
        long nowNanos = clock.getAsLong();
        List<DirtyPaths.DirtyPath> due = dirty.take(nowNanos, AT_ONCE);
        for (DirtyPaths.DirtyPath one : due) {
            boolean isWritten = one.use().isWritten();
            if (!awaited.contains(one.path(), one.sequence()) && isUnfinished(one.path(), one.use())) {
                dirty.whenFinished(one, nowNanos);
            } else {
                compare(one.path(), one.sequence(), isWritten ? Cause.WRITTEN : Cause.EVENT);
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

    private boolean walk() {
        long untilNanos = clock.getAsLong() + STEP_NANOS_MAX;
        int compared = 0;
        int visits = 0;
        while (compared < AT_ONCE
                && visits < VISITS_AT_ONCE
                && walk.hasNext()
                && hasRoomForFiles()
                && clock.getAsLong() - untilNanos < 0) {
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
        for (ScanQueue.Queued file : files) {
            order.take(file, areAhead);
            compare(file.path(), file.sequence(), file.cause());
            walkIfDirectory(file.path(), file.sequence());
            if (file.cause() == Cause.WRITTEN && !dirty.contains(file.path())) {
                events.read().accept(file.path(), file.sinceNanos());
            }
        }
        return !files.isEmpty();
    }

    /// A directory may have taken the path of a file while that waited for its turn. Walks have left the path out
    /// since.
    private void walkIfDirectory(RelativePath path, long sequence) {
        if (!path.isRoot() && scanner.directoryAt(path) != null) {
            walk.add(new Walk.Visit(path, sequence, Cause.EVENT));
        }
    }

    /// Whether a program may still be writing to a new file. Also enters the file into the observation, so that
    /// its name is taken.
    private boolean isUnfinished(RelativePath path, Use use) {
        return (use == Use.CREATED || use == Use.OPEN)
                && !path.isRoot()
                && !root.disks().isReserved(root, path)
                && growing.restNanos(path, false, clock.getAsLong()) == 0
                && scanner.notice(path, use == Use.OPEN) instanceof ScanResult.Unsettled;
    }

    private void visit(Walk.Visit visit) {
        RelativePath path = visit.path();
        renames.visited(visit);
        if (!path.isRoot()) {
            if (root.disks().isReserved(root, path)) {
                return;
            }
            compare(path, visit.sequence(), visit.cause());
        }
        Inode directory = scanner.directoryAt(path);
        if (directory != null && visit.levels() > 0) {
            listings.add(visit, directory);
        }
    }

    private void compare(RelativePath path, long sequence, Cause cause) {
        if (path.isRoot()
                || root.disks().isReserved(root, path)
                || largeReads.paths().contains(path)
                || order.covers(path, sequence, cause)) {
            return;
        }
        if (dirty.mayBeOpen(path)) {
            // Waits until the file is closed, unless a barrier waits for it.
            dirty.now(path, sequence, clock.getAsLong(), awaited.contains(path, sequence) ? Use.CLOSED : Use.NONE);
            return;
        }
        if (path.depth() == 1 && FolderRules.FILES.contains(path.name()) && rules.read()) {
            // Files that were ignored may be replicated now.
            subtree(RelativePath.ROOT);
        }
        long nowNanos = clock.getAsLong();
        long restNanos = growing.restNanos(path, awaited.contains(path, sequence), nowNanos);
        if (restNanos > 0 && order.isAwaitedInOrder(path)) {
            restNanos = growing.restNanos(path, true, nowNanos);
        }
        if (restNanos > 0) {
            dirty.later(path, sequence, nowNanos, restNanos, Use.CLOSED);
            return;
        }
        long reviewed = changing().review(path, sequence, nowNanos);
        long pauseNanos = awaited.contains(path, reviewed) ? 0 : changing().restNanos(path, nowNanos);
        if (pauseNanos > 0) {
            order.compared(new Walk.Visit(path, reviewed, cause), null, reviewed);
            dirty.later(path, reviewed, nowNanos, pauseNanos, Use.CLOSED);
        } else {
            compareNow(path, reviewed, cause, nowNanos);
        }
    }

    private void compareNow(RelativePath path, long sequence, Cause cause, long nowNanos) {
        renames.compared(path);
        LargeReads.Finished large = largeReads.take(path);
        ScanResult result = scanner.compare(path, cause);
        Item item = result instanceof ScanResult.Unreadable ? null : scanner.observed(path);
        order.compared(new Walk.Visit(path, sequence, cause), item, lastSequence);
        changing().compared(path, item, result, () -> ++lastSequence, nowNanos);
        if (result instanceof ScanResult.Large file) {
            read(path, sequence, file);
        } else {
            followUps.take(new Walk.Visit(path, sequence, cause), result, large, nowNanos);
        }
    }

    private void read(RelativePath path, long sequence, ScanResult.Large file) {
        largeReads.begin(path, file, sequence, ++lastSequence, isRead -> {
            if (isRead) {
                dirty.now(path, sequence, clock.getAsLong(), Use.CLOSED);
            } else {
                order.compared(new Walk.Visit(path, sequence, Cause.EVENT), null, sequence);
                dirty.whenSettled(path, sequence, clock.getAsLong(), Use.NONE);
            }
        });
    }

    /// Compares a path.
    ///
    /// @return whether the path has no change that is still to be proposed or decided
    public boolean compareWithRecord(RelativePath path) {
        scanner.begin();
        ScanQueue.Queued file = order.queue().get(path);
        if (file == null) {
            compare(path, lastSequence, Cause.EVENT);
        } else {
            compareClosed(List.of(file), false);
        }
        return !dirty.contains(path) && !largeReads.paths().contains(path) && scanner.isAsRecorded(path);
    }

    /// Whether an ignored file is at the path.
    public boolean isLeftOut(RelativePath path) {
        scanner.begin();
        return scanner.isLeftOut(path);
    }

    // --- status ---

    /// @return nanoseconds until the next comparison is due, [Long#MAX_VALUE] if there is none
    public long restNanos(Capacity room) {
        long nowNanos = clock.getAsLong();
        boolean isScanning = room.compareTo(Capacity.CROWDED) <= 0;
        if (missing.isCounting()
                || order.isAnyHurried()
                || order.isDrainDue()
                || (events.hints().size() > 0 && hasRoomForHints())
                || (isScanning && walk.hasNext() && hasRoomForFiles())
                || (isScanning && !order.next(1, room == Capacity.CROWDED).isEmpty())) {
            return 0;
        }
        long aheadInNanos = room == Capacity.NONE || order.queue().size() == 0
                ? Long.MAX_VALUE
                : Math.max(0, aheadNanos - nowNanos);
        long restNanos = Math.min(aheadInNanos, renames.restNanos());
        return isScanning
                ? Math.min(restNanos, Math.min(dirty.untilDue(nowNanos), replacements.restNanos(nowNanos)))
                : restNanos;
    }

    /// Whether a hint for the path waits for its comparison.
    public boolean isPending(RelativePath path) {
        return dirty.contains(path)
                || order.queue().get(path) != null
                || largeReads.paths().contains(path);
    }

    /// Whether a program has written to the path, and has not closed it.
    public boolean mayBeOpen(RelativePath path) {
        return dirty.mayBeOpen(path);
    }

    /// See [Replacements].
    public boolean isReplacementAwaited() {
        return replacements.isAnyAwaited(clock.getAsLong());
    }

    public boolean isWalking() {
        return walk.isUnderWay() || order.queue().hasScanned() || missing.isCounting();
    }

    /// Whether unread directories probably have changes. Those of a regular scan usually have none.
    public boolean isFindingMore() {
        return walk.isUnderWay() && (missing.wasUnwatched() || walk.isAfterEvent());
    }

    public long lastSequence() {
        return lastSequence;
    }

    /// The oldest hint that is not handled yet, [Long#MAX_VALUE] if there is none.
    public long oldestSequence(Subtree subtree) {
        long queued = order.queue().all().stream()
                .filter(file -> subtree.contains(file.path()))
                .mapToLong(ScanQueue.Queued::sequence)
                .min()
                .orElse(Long.MAX_VALUE);
        return Math.min(
                Math.min(queued, largeReads.oldestSequence(subtree)),
                Math.min(dirty.oldestSequence(subtree), walk.oldestSequence(subtree)));
    }

    public int size() {
        return dirty.size() + order.queue().size() + largeReads.paths().size();
    }

    public List<RelativePath> some(int limit) {
        List<RelativePath> some = new ArrayList<>(dirty.some(limit));
        order.queue().all().stream().limit(limit - some.size()).forEach(file -> some.add(file.path()));
        largeReads.paths().stream().limit(limit).forEach(some::add);
        return some;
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
