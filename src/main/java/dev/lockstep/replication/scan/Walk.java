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
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Traverses subtrees of the folder, visiting each directory before its children. Only the control loop uses this
/// class.
final class Walk {
    static final int LISTED_MAX = 128;
    static final int ALL_LEVELS = Integer.MAX_VALUE;
    private static final int MADE_MAX = 4096;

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
                    : top.startsWith(path) && children.hasDirectory(top.names().get(path.depth()));
        }

        /// Returns whether `top`, or one of its ancestors, is an unvisited child of this directory and was
        /// listed as something other than a directory.
        boolean reachesAsFile(RelativePath top) {
            RelativePath path = directory.path();
            if (top.depth() <= path.depth() || !top.startsWith(path)) {
                return false;
            }
            return children.hasFile(top.names().get(path.depth()));
        }
    }

    private final Set<RelativePath> made = new HashSet<>();
    private final Deque<Visit> subtrees = new ArrayDeque<>();
    /// The reasons (such as an event or a rescan) for which a scan of the whole folder is already queued in
    /// `subtrees`.
    private final Set<Cause> queuedWhole = EnumSet.noneOf(Cause.class);

    private final Deque<Level> open = new ArrayDeque<>();
    /// The directories that are currently being listed.
    private final List<Visit> listed = new ArrayList<>();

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
        if (!isWhole || queuedWhole.add(subtree.cause())) {
            subtrees.addLast(subtree);
        }
    }

    /// Returns the number of subtrees and directories that are queued, being listed or partly visited.
    int size() {
        return subtrees.size() + listed.size() + open.size();
    }

    /// Records that a directory is being listed. Call [#enter] when the listing has finished.
    void list(Visit directory) {
        listed.add(directory);
    }

    /// Makes the children of a listed directory the next paths to visit.
    void enter(Visit directory, PendingNames children) {
        listed.remove(directory);
        open.addFirst(new Level(directory, children));
    }

    boolean isUnderWay() {
        return !listed.isEmpty() || hasNext();
    }

    /// Returns whether any of the remaining visits was caused by an event.
    boolean isAfterEvent() {
        return Stream.concat(subtrees.stream(), open.stream().map(Level::directory))
                .anyMatch(visit -> visit.cause() != Cause.SCAN);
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
        Stream<Visit> whole = Stream.concat(subtrees.stream(), listed.stream())
                .filter(visit -> visit.path().startsWith(top) || top.startsWith(visit.path()));
        return Stream.concat(
                        whole, open.stream().filter(level -> level.reaches(top)).map(Level::directory))
                .filter(visit -> areScansCounted || visit.cause() != Cause.SCAN)
                .mapToLong(Visit::sequence)
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
