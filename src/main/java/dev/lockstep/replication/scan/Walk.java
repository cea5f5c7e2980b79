package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import dev.lockstep.replication.scan.compare.PendingNames;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Traverses subtrees of the folder, visiting each directory before its children. Only the control loop uses this
/// class.
final class Walk {
    static final int LISTED_MAX = PendingNames.DIRECTORIES_MAX;
    static final int ALL_LEVELS = Integer.MAX_VALUE;
    private static final int MADE_MAX = 4096;
    /// The estimated heap bytes of a queued visit without its path, and of a path in a [SequenceTree].
    private static final int VISIT_BYTES = 128;

    private static final int INDEXED_BYTES = 168;

    /// A path to scan.
    ///
    /// @param sequence the sequence number of the change hint that caused the visit
    /// @param closing for a regular file that can be added to the [ScanQueue], its position in the order of local
    ///     changes; null for other paths
    /// @param levels the depth of the visit: 0 for only the path, 1 for its children too, or [#ALL_LEVELS]
    record Visit(
            RelativePath path,
            long sequence,
            Cause cause,
            @Nullable Completion closing,
            int levels) {
        Visit(RelativePath path, long sequence, Cause cause) {
            this(path, sequence, cause, null, ALL_LEVELS);
        }
    }

    private record Level(Visit directory, PendingNames children) {
        /// Returns whether visiting the remaining children of this directory may lead to `top` or to a path
        /// below `top`.
        boolean reaches(RelativePath top) {
            RelativePath path = directory.path();
            return path.startsWith(top)
                    ? !children.isEmpty()
                    : top.startsWith(path)
                            && children.hasDirectory(
                                    top.ancestor(path.depth() + 1).name());
        }

        /// Returns whether `top`, or one of its ancestors, is an unvisited child of this directory and was
        /// listed as something other than a directory.
        boolean reachesAsFile(RelativePath top) {
            RelativePath path = directory.path();
            if (top.depth() <= path.depth() || !top.startsWith(path)) {
                return false;
            }
            return children.hasFile(top.ancestor(path.depth() + 1).name());
        }
    }

    private final Set<RelativePath> made = new HashSet<>();
    private final SequencedSet<Visit> subtrees = new LinkedHashSet<>();
    /// For each path, the latest element of `subtrees` that an event has caused.
    private final Map<RelativePath, Visit> latest = new HashMap<>();
    /// The reasons (such as an event or a rescan) for which a scan of the whole folder is already queued in
    /// `subtrees`.
    private final Set<Cause> queuedWhole = EnumSet.noneOf(Cause.class);

    private final Deque<Level> open = new ArrayDeque<>();
    /// The directories that are currently being listed.
    private final List<Visit> listed = new ArrayList<>();
    /// The visits in `subtrees` and `listed` that events have caused, and those that rescans have caused.
    private final SequenceTree ofEvents = new SequenceTree();

    private final SequenceTree ofScans = new SequenceTree();
    private int visitBytes;

    /// Records that this node has created a directory and started to watch it while it was still empty.
    void made(RelativePath directory) {
        if (made.size() == MADE_MAX) {
            made.clear();
        }
        made.add(directory);
    }

    /// Returns whether this node has just created the directory itself (see [#made]), and forgets the directory.
    /// Call this when the directory's creation event arrives, and when the path is deleted or renamed.
    boolean takeMade(RelativePath path) {
        return made.remove(path);
    }

    /// Forgets all directories that were passed to [#made]. Call this when events were lost.
    void forgetMade() {
        made.clear();
    }

    /// Queues a visit of a path and of the paths below it. A visit of the whole folder is not queued twice,
    /// because the visit that is already queued will also find later changes.
    void add(Visit subtree) {
        boolean isWhole = subtree.path().isRoot() && subtree.levels() == ALL_LEVELS;
        if ((!isWhole || queuedWhole.add(subtree.cause())) && subtrees.add(subtree)) {
            index(subtree);
            if (!isWhole && subtree.cause() != Cause.SCAN) {
                latest.put(subtree.path(), subtree);
            }
        }
    }

    private void index(Visit visit) {
        (visit.cause() == Cause.SCAN ? ofScans : ofEvents).add(visit.path(), visit.sequence());
        visitBytes += VISIT_BYTES + visit.path().ownHeapBytes();
    }

    private void unindex(Visit visit) {
        (visit.cause() == Cause.SCAN ? ofScans : ofEvents).remove(visit.path(), visit.sequence());
        visitBytes -= VISIT_BYTES + visit.path().ownHeapBytes();
    }

    int heapBytes() {
        return visitBytes + INDEXED_BYTES * (ofEvents.size() + ofScans.size());
    }

    /// Returns the number of subtrees and directories that are queued, being listed or partly visited.
    int size() {
        return subtrees.size() + listed.size() + open.size();
    }

    /// Records that a directory is being listed. Call [#enter] when the listing has finished.
    void list(Visit directory) {
        listed.add(directory);
        index(directory);
        // Each directory of a new tree has an event of its own. One listing after that event is enough.
        Visit queued = latest.get(directory.path());
        if (queued != null
                && directory.cause() != Cause.SCAN
                && directory.levels() == ALL_LEVELS
                && directory.sequence() <= queued.sequence()) {
            latest.remove(queued.path());
            subtrees.remove(queued);
            unindex(queued);
        }
    }

    /// Makes the children of a listed directory the next paths to visit.
    void enter(Visit directory, PendingNames children) {
        listed.remove(directory);
        unindex(directory);
        open.addFirst(new Level(directory, children));
    }

    boolean isUnderWay() {
        return !listed.isEmpty() || hasNext();
    }

    /// Returns whether any of the remaining visits was caused by an event.
    boolean isAfterEvent() {
        return !ofEvents.isEmpty()
                || open.stream().anyMatch(level -> level.directory().cause() != Cause.SCAN);
    }

    boolean hasNext() {
        while (!open.isEmpty() && open.getFirst().children().isEmpty()) {
            open.removeFirst().children().clear();
        }
        return listed.size() < LISTED_MAX && (!open.isEmpty() || !subtrees.isEmpty());
    }

    /// Returns the next path to visit. Call this only if [#hasNext()] has returned true.
    Visit next() {
        if (open.isEmpty()) {
            Visit top = subtrees.removeFirst();
            unindex(top);
            latest.remove(top.path(), top);
            if (top.path().isRoot() && top.levels() == ALL_LEVELS) {
                queuedWhole.remove(top.cause());
            }
            return top;
        }
        Visit directory = open.getFirst().directory();
        PendingNames.Next next = open.getFirst().children().next();
        return new Visit(
                directory.path().child(next.name()),
                directory.sequence(),
                directory.cause() == Cause.SCAN ? Cause.SCAN : Cause.LISTED,
                next.closing(),
                directory.levels() == ALL_LEVELS ? ALL_LEVELS : 0);
    }

    /// Returns the sequence number of the oldest change hint whose directory walk may still reach the subtree.
    /// Returns [Long#MAX_VALUE] if no unfinished walk can reach the subtree.
    long oldestSequence(Subtree subtree) {
        return open.stream()
                .filter(level -> level.reachesAsFile(subtree.top()))
                .mapToLong(level -> level.directory().sequence())
                .reduce(oldestSequence(subtree.top(), true), Math::min);
    }

    /// Returns the sequence number of the oldest change hint whose directory walk may still find a file in or
    /// below `top`. Returns [Long#MAX_VALUE] if there is no such walk.
    ///
    /// @param areScansCounted whether to include rescans, which are not caused by an inotify event
    long oldestSequence(RelativePath top, boolean areScansCounted) {
        long oldest = Math.min(ofEvents.lowest(top), areScansCounted ? ofScans.lowest(top) : Long.MAX_VALUE);
        for (Level level : open) {
            Visit visit = level.directory();
            if (visit.sequence() < oldest && (areScansCounted || visit.cause() != Cause.SCAN) && level.reaches(top)) {
                oldest = visit.sequence();
            }
        }
        return oldest;
    }
}
