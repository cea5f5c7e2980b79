package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.FileHandle;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.scan.ScanQueue.Queued;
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
import org.jspecify.annotations.Nullable;

/// Records the order in which programs completed their changes, and holds none back itself. A file or symlink is
/// complete when it is closed, linked or renamed. It is first in the [ScanQueue], and once it is compared it is a
/// [ClosedFile] until its commit. [NameEvents] has the positions of all other changes.
///
/// A read may be ahead of the events: it finds a version whose hint is still in the kernel, behind those of other
/// files. So the position of a version is certain only after the watch was drained once more. Owned by the control
/// loop.
public final class CloseOrder {
    /// The lengths of the queue at which new directories are listed before its files are compared.
    private static final int LISTED_AHEAD_MIN = 64;

    private static final int LISTED_AHEAD_MAX = 4096;

    private final FolderIndex index;
    private final Observation observation;
    private final ProposedFiles undecided;
    private final FolderRoot root;
    private final LongSupplier clock;
    private final EventDrains drains;
    private final ScanQueue queue = new ScanQueue();
    private final DirtyPaths dirty = new DirtyPaths();
    private final Walk walk = new Walk();
    private final Map<RelativePath, ClosedFile> closed = new LinkedHashMap<>();
    private final Set<ClosedFile> uncertain = new LinkedHashSet<>();
    private final Set<RelativePath> hurried = new LinkedHashSet<>();

    /// See [Completion#timeNanos].
    private long eventTimeNanos = Long.MIN_VALUE;

    private long listedTimeNanos = Long.MIN_VALUE;

    /// The latest position of a file that was compared in its turn.
    private Completion reached = Completion.EARLIEST;

    private final ScanProgress progress = new ScanProgress();
    private final NameEvents names;

    /// The positions of the renames of recorded files, until their new paths are compared.
    private final Map<RelativePath, Renamed> renamed = new HashMap<>();

    /// The last drain that [#drainSoon] has promised, until it has ended; otherwise 0.
    private long promisedDrain;

    /// @param first the position of a version at the new path that was not compared; otherwise `last`
    private record Renamed(Completion first, Completion last) {}

    public CloseOrder(ObservedFolder folder, LongSupplier clock, EventDrains drains) {
        this.index = folder.index();
        this.observation = folder.observation();
        this.undecided = folder.undecided();
        this.root = folder.root();
        this.clock = clock;
        this.drains = drains;
        this.names = new NameEvents(folder, clock, drains);
    }

    /// Other paths to compare.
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

    public NameEvents names() {
        return names;
    }

    // --- from the hints to the comparison ---

    /// An event says that a program has closed a file, or has linked or renamed it to the path.
    void closed(RelativePath path, long sequence, Cause cause) {
        if (queue.size() == 0 && closed.isEmpty() && names.isEmpty() && !walk.isUnderWay()) {
            // The clock of the files may have been set back.
            eventTimeNanos = Long.MIN_VALUE;
            listedTimeNanos = Long.MIN_VALUE;
            reached = Completion.EARLIEST;
        }
        Completion position = position(path, sequence);
        written(path, sequence);
        Renamed replaced = renamed.remove(path);
        Completion first = replaced == null ? position : replaced.first();
        Queued file = new Queued(path, first, position, sequence, clock.getAsLong(), cause, cause != Cause.WRITTEN);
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

    /// A listing may be ahead of the event for the same version.
    private static Completion earliest(Completion before, Completion event) {
        return before.isListed() ? event : before.min(event);
    }

    private Completion position(RelativePath path, long sequence) {
        advanceTime(path);
        return Completion.ofEvent(eventTimeNanos, sequence);
    }

    /// Only the change time can compare an event with the files that a listing finds.
    private void advanceTime(RelativePath path) {
        Stamp stamp = isListing() ? stat(path) : null;
        eventTimeNanos = stamp == null || stamp.kind() == Kind.DIRECTORY
                ? eventTimeNanos
                : Math.max(eventTimeNanos, stamp.ctimeNanos());
    }

    /// Whether listings may find, or have found, files that are later than the last event.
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
                cause == Cause.WRITTEN ? cause : file.cause(),
                file.isNamed());
    }

    /// An event says that the path has a file, symlink or directory from another path in the folder.
    ///
    /// @return whether it is queued. Otherwise it may be an entry, and its new path has to be compared at once
    boolean renamedTo(RelativePath path, long sequence) {
        Stamp stamp = stat(path);
        if (stamp != null
                && stamp.kind() == Kind.FILE
                && stamp.links() == 1
                && index.record(new Inode(stamp.device(), stamp.inode(), stamp.birthNanos(), 0)) == null) {
            closed(path, sequence, Cause.EVENT);
            return true;
        }
        if (renamed.size() >= DirtyPaths.PATHS_MAX) {
            renamed.clear();
        }
        Completion position = position(path, sequence);
        Completion first = firstUnproposed(path, position);
        written(path, sequence);
        left(path, sequence);
        renamed.put(path, new Renamed(first, position));
        return false;
    }

    /// Whether a name that was just created is a symlink, or was given to a complete file by link(2). Neither has a
    /// close event. A file that is still empty is not probed: its program may be in the middle of opening it.
    /// One that is gone already counts as complete, because later changes may have depended on it.
    boolean isCompleteWhenCreated(RelativePath path) {
        Stamp stamp = stat(path);
        if (stamp == null || stamp.kind() != Kind.FILE) {
            return stamp == null || stamp.kind() == Kind.SYMLINK;
        }
        if (stamp.links() > 1 || (stamp.sizeBytes() == 0 && stamp.ctimeNanos() == stamp.mtimeNanos())) {
            return stamp.links() > 1;
        }
        try (FileHandle file = root.openFound(path)) {
            return !file.hasOpenWriters();
        } catch (IOException unknown) {
            return false;
        }
    }

    private @Nullable Stamp stat(RelativePath path) {
        try {
            return root.stat(path);
        } catch (IOException unreadable) {
            // The comparison reports it.
            return null;
        }
    }

    /// A program has written to the path. If a version was read just before, it may have these bytes already.
    void written(RelativePath path, long sequence) {
        ClosedFile file = closed.get(path);
        if (file != null && uncertain.contains(file)) {
            Completion position = Completion.ofEvent(eventTimeNanos, sequence).justBefore();
            file.first = file.first.min(position);
            file.closing = position;
        }
    }

    /// A listing has found a file that differs from the index.

    void listed(Walk.Visit visit, Completion closing) {
        if (!covers(visit.path(), visit.sequence(), visit.cause())) {
            listedTimeNanos = Math.max(listedTimeNanos, closing.timeNanos());
            Completion position = closing.foundBy(visit.sequence());
            queue.put(new Queued(
                    visit.path(), position, position, visit.sequence(), clock.getAsLong(), visit.cause(), false));
        }
    }

    /// The scan of a folder that was not watched for a time has begun, or has found a file. Later files wait for it
    /// while it keeps finding more.
    void expectFiles() {
        progress.expectFiles(clock.getAsLong());
    }

    /// A scan begins that may find deletions without an event.
    void scanBegins(long sequence) {
        names.scanBegins(Completion.ofEvent(eventTimeNanos, sequence));
    }

    /// An event says that the mode, the owner or the times of the path have changed.
    void attributesChanged(RelativePath path, long sequence) {
        if (!dirty.mayBeOpen(path) && queue.get(path) == null && !closed.containsKey(path)) {
            names.attributesChanged(path, Completion.ofEvent(eventTimeNanos, sequence));
        }
    }

    /// Whether the path is queued. Its comparison then serves this hint, too.
    boolean covers(RelativePath path, long sequence, Cause cause) {
        Queued file = queue.get(path);
        if (file != null && (sequence < file.sequence() || (cause == Cause.WRITTEN && file.cause() != cause))) {
            queue.put(merged(file, file.first(), sequence, file.sinceNanos(), cause));
        }
        return file != null;
    }

    /// An event says that the file has left the path, or that a directory has taken it. The path is compared without
    /// waiting for its turn.
    void left(RelativePath path, long sequence) {
        Completion position = Completion.ofEvent(eventTimeNanos, sequence);
        names.named(path, firstUnproposed(path, position), position);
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

    /// Like [#left], for a rename within the folder. Both paths get one position.
    void movedTo(RelativePath from, RelativePath to, long sequence) {
        advanceTime(to);
        left(from, sequence);
    }

    /// Like [#left], for a file that was renamed to an unknown path. That may be in a new directory, where a listing
    /// finds it at the time of the rename. The rename has set the same time on the old directory.
    void movedOut(RelativePath path, long sequence) {
        left(path, sequence);
        if (isListing() && names.orderedAbove(path).isPresent()) {
            Stamp above = null;
            for (RelativePath at = path; above == null && !at.isRoot(); at = at.parent()) {
                above = stat(at.parent());
            }
            long timeNanos = above == null ? eventTimeNanos : Math.max(eventTimeNanos, above.ctimeNanos());
            names.underWay(path, Completion.ofEvent(eventTimeNanos, sequence), Completion.ofEvent(timeNanos, sequence));
        }
    }

    /// The position of the earliest version at the path that is not proposed; `otherwise` if there is none.
    private Completion firstUnproposed(RelativePath path, Completion otherwise) {
        Queued file = queue.get(path);
        Renamed rename = renamed.get(path);
        ClosedFile read = closed.get(path);
        Completion first = file == null ? otherwise : otherwise.min(file.first());
        first = rename == null ? first : first.min(rename.first());
        return read != null && !read.hasLeft && isUnproposed(read) ? first.min(read.first) : first;
    }

    /// Has a queued file compared ahead of its turn, because its observation is outdated or others wait for it.
    public void hurry(RelativePath path) {
        if (queue.get(path) != null) {
            hurried.add(path);
        }
    }

    /// Whether an ordered directory waits until the path is read.
    boolean isAwaitedInOrder(RelativePath path) {
        return closed.containsKey(path) && names.orderedAbove(path).isPresent();
    }

    boolean isAnyHurried() {
        return !hurried.isEmpty();
    }

    /// The queued files among those of [#hurry].
    List<Queued> takeHurried() {
        List<Queued> files =
                hurried.stream().map(queue::get).filter(Objects::nonNull).toList();
        hurried.clear();
        return files;
    }

    /// The earliest files that may be compared now.
    ///
    /// @param isCrowded whether to take only those that a listing has found late: the compared files wait for them
    List<Queued> next(int limit, boolean isCrowded) {
        return queue.all().stream()
                .takeWhile(file -> !isCrowded || file.closing().isBefore(reached))
                .filter(this::mayCompare)
                .limit(limit)
                .toList();
    }

    /// Like [#next], for files that are compared now. During a bulk copy new directories are listed first, because
    /// the compared files would only wait for that.
    List<Queued> takeNext(int limit, boolean isCrowded) {
        if (queue.size() >= LISTED_AHEAD_MIN
                && queue.size() < LISTED_AHEAD_MAX
                && walk.hasNext()
                && clock.getAsLong() - queue.all().iterator().next().sinceNanos() < OrderRules.PATIENCE_NANOS
                && walk.oldestSequence(RelativePath.ROOT, false) != Long.MAX_VALUE) {
            return List.of();
        }
        List<Queued> files = next(limit, isCrowded);
        reached = files.isEmpty() ? reached : reached.max(files.getLast().closing());
        return files;
    }

    /// A small version that waits for its turn is kept until then. Otherwise a file that is saved again and again would
    /// always be the last one.
    boolean mayCompare(Queued next) {
        ClosedFile file = closed.get(next.path());
        return file == null
                || !file.closing.isBefore(next.closing())
                || clock.getAsLong() - (names.orderedAbove(file.path).isPresent() ? file.seenNanos : file.sinceNanos)
                        >= OrderRules.PATIENCE_NANOS
                || !refresh(file)
                || file.isProposed
                || !file.item().isRead()
                || file.item().content().inlineBytes() == 0
                || isStillOnDisk(file);
    }

    /// Whether the queued event is about the version that was read, because a listing was ahead of it.
    private boolean isStillOnDisk(ClosedFile file) {
        if (!file.isOverwritten) {
            Stamp now = stat(file.path);
            file.isOverwritten =
                    now == null || !now.isUnchangedSince(file.item().stamp());
        }
        return !file.isOverwritten;
    }

    /// Call this before a queued file is compared.
    ///
    /// @param isAhead whether it is taken before its turn, because few files wait in its directory
    void take(Queued next, boolean isAhead) {
        queue.remove(next.path());
        ClosedFile file = follow(next.path(), next.first(), next.closing(), next.sinceNanos());
        file.isNamed = next.isNamed();
        file.isBesideBulkCopy = isAhead;
        file.queuedNanos = next.cause() == Cause.WRITTEN ? clock.getAsLong() : next.sinceNanos();
    }

    /// Enters the next version at a path. It substitutes for an earlier one that was not proposed. A listing may find
    /// the same version again while it is read, which must not move it forward.
    private ClosedFile follow(RelativePath path, Completion first, Completion closing, long sinceNanos) {
        ClosedFile before = closed.remove(path);
        uncertain.remove(before);
        ClosedFile file = before != null && isUnproposed(before)
                ? new ClosedFile(path, earliest(before.first, first), before.closing.max(closing), before.sinceNanos)
                : new ClosedFile(path, first, closing, sinceNanos);
        file.item = before == null ? null : before.item;
        closed.put(path, file);
        doubt(file);
        return file;
    }

    /// Call this after each comparison.
    ///
    /// @param item  the observation of the path; null if no file is there, or if it cannot be read
    /// @param visit the hint that has caused the comparison
    void compared(Walk.Visit visit, @Nullable Item item, long lastSequence) {
        RelativePath path = visit.path();
        names.compared(path, item);
        Renamed rename = renamed.remove(path);
        ClosedFile file = closed.get(path);
        if (rename != null && item != null) {
            file = follow(path, rename.first(), rename.last(), clock.getAsLong());
            file.isNamed = true;
        } else if (rename != null) {
            // The file has left again, and that event is still to come.
            names.skipped(new ClosedFile(path, rename.first(), rename.last(), clock.getAsLong()));
        } else if (file == null
                && item != null
                && (item.isRead() || isRenamed(item))
                && isToPropose(path, item, false)) {
            Completion position = withoutEvent(visit, item, lastSequence);
            file = follow(path, position, position, clock.getAsLong());
        }
        if (file == null) {
            return;
        }
        Item before = file.item;
        if (item == null || !isToPropose(path, item, file.isNamed)) {
            closed.remove(path);
            drop(file, item);
            return;
        }
        file.item = item;
        if (before == null || !before.stamp().isUnchangedSince(item.stamp())) {
            doubt(file);
        }
    }

    /// A symlink counts as later than the files of its tick.
    private Completion withoutEvent(Walk.Visit visit, Item item, long lastSequence) {
        if (visit.cause() != Cause.LISTED && visit.cause() != Cause.SCAN) {
            return Completion.ofEvent(Math.max(eventTimeNanos, listedTimeNanos), lastSequence)
                    .justAfter();
        }
        long timeNanos = item.stamp().ctimeNanos() + (item.content() instanceof Content.Symlink ? 1 : 0);
        listedTimeNanos = Math.max(listedTimeNanos, item.stamp().ctimeNanos());
        return Completion.listed(timeNanos, visit.path().depth(), item.stamp().inode())
                .foundBy(visit.sequence());
    }

    /// The file is no longer among the closed ones.
    ///
    /// @param now its observation
    private void drop(ClosedFile file, @Nullable Item now) {
        uncertain.remove(file);
        boolean isGoneOrOpen = now == null || !now.isRead() || now.isOpen();
        if (isGoneOrOpen && !file.hasLeft && isUnproposed(file)) {
            names.skipped(file);
        }
    }

    private void doubt(ClosedFile file) {
        file.seenNanos = clock.getAsLong();
        file.drain = drains.next();
        file.horizon = Long.MAX_VALUE;
        uncertain.add(file);
    }

    /// Has the watch drained, so that the events of everything that is observed now are taken.
    ///
    /// @return the number to ask [#isDrained] with
    public long drainSoon() {
        promisedDrain = drains.next();
        long promised = promisedDrain;
        drains.request();
        return promised;
    }

    public boolean isDrained(long drain) {
        return drain <= drains.lastTaken();
    }

    /// Drains the watch if a position is uncertain.
    void drain() {
        if (!uncertain.isEmpty() || names.isAnyUncertain() || !isDrained(promisedDrain)) {
            drains.request();
        }
    }

    /// Whether a drain is needed that nothing else will request or report.
    boolean isDrainDue() {
        return (names.isAnyUncertain() || !isDrained(promisedDrain)) && !drains.isUnderWay();
    }

    /// @param sequence of the last hint that was taken
    /// @return whether a position has become certain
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

    // --- from the comparison to the commit ---

    /// The files and symlinks that are still to be proposed.
    ///
    /// @param resting files that were in no plan since the last call: only a scan changes them
    public List<ClosedFile> waiting(Set<Inode> resting) {
        List<ClosedFile> waiting = new ArrayList<>();
        closed.values().removeIf(file -> {
            Item item = file.item;
            boolean isKept =
                    (item != null && resting.contains(item.inode()) && observation.isLatest(item)) || refresh(file);
            if (!isKept) {
                drop(file, item == null ? null : observation.item(item.inode()));
            } else if (!file.isProposed) {
                waiting.add(file);
            }
            return !isKept;
        });
        return waiting;
    }

    /// A proposal has not taken effect. If the file has a newer version by now, that one substitutes for it.
    void withdrawn(RelativePath path, Content content) {
        ClosedFile file = closed.get(path);
        if (file != null && file.item != null && !file.item.content().equals(content)) {
            file.first = Completion.EARLIEST;
        }
    }

    /// @return whether the file is still waiting, or its proposal is
    private boolean refresh(ClosedFile file) {
        Item item = file.item == null ? null : observation.item(file.item.inode());
        if (item == null || !isToPropose(file.path, item, file.isNamed)) {
            return false;
        }
        file.item = item;
        file.isProposed = undecided
                .agreed(item.inode())
                .filter(agreed -> isAs(item, agreed))
                .isPresent();
        file.isNamed &= !(file.isProposed && item.isOpen());
        file.isNew = !undecided.contains(item.diskName())
                && !undecided.contains(item.inode())
                && index.record(item.inode()) == null
                && index.at(item.diskName()) == null;
        return true;
    }

    /// Whether the file's version was neither proposed nor found to be the recorded one.
    private boolean isUnproposed(ClosedFile file) {
        Item item = file.item;
        IndexRecord known =
                item == null ? null : undecided.agreed(item.inode()).orElseGet(() -> index.record(item.inode()));
        return item == null || known == null || !isAs(item, known);
    }

    /// A file that is open for writing is in no order, unless it has just got its name.
    private boolean isToPropose(RelativePath path, Item item, boolean isNamed) {
        if (item.content().isDirectory() || !observation.isDiffering(item.inode())) {
            return false;
        }
        IndexRecord record = index.record(item.inode());
        if (record != null && !record.diskName().equals(item.diskName())) {
            return true;
        }
        if (!item.isRead()) {
            return isNamed ? record == null || !item.hasContentOf(record) : !dirty.mayBeOpen(path);
        }
        boolean isChanged = record == null
                || !item.content().equals(record.content())
                || undecided
                        .content(item.inode())
                        .filter(proposed -> !proposed.equals(item.content()))
                        .isPresent();
        return isChanged && (isNamed || !item.isOpen());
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
        return new UnscannedFiles(queue, walk, progress.update(walk, queue.size() + closed.size(), nowNanos), nowNanos);
    }
}
