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

/// Visits all paths of subtrees, a directory before its children. Owned by the control loop.
final class Walk {
    static final int LISTED_MAX = 128;
    static final int ALL_LEVELS = Integer.MAX_VALUE;
    private static final int MADE_MAX = 4096;

    /// @param sequence of the hint that caused the visit
    /// @param closing  of a regular file that can wait for its turn; null for other paths
    /// @param levels   how far it goes below the path: 0 for the path alone, 1 for its children, or [#ALL_LEVELS]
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
        /// Whether a path is left that is `top`, below it or above it.
        boolean reaches(RelativePath top) {
            RelativePath path = directory.path();
            return path.startsWith(top)
                    ? !children.isEmpty()
                    : top.startsWith(path) && children.hasDirectory(top.names().get(path.depth()));
        }

        /// Whether `top`, or a path above it, is left and was not listed as a directory.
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
    /// The causes of the visits of the whole folder among them.
    private final Set<Cause> queuedWhole = EnumSet.noneOf(Cause.class);

    private final Deque<Level> open = new ArrayDeque<>();
    /// Directories that are being listed.
    private final List<Visit> listed = new ArrayList<>();

    /// This node has made a directory, and it was watched while it was empty.
    void made(RelativePath directory) {
        if (made.size() == MADE_MAX) {
            made.clear();
        }
        made.add(directory);
    }

    /// Whether the event of a new directory at the path is the one of [#made]. Any other event there ends that, too.
    boolean takeMade(RelativePath path) {
        return made.remove(path);
    }

    /// Events were lost.
    void forgetMade() {
        made.clear();
    }

    /// Queues a path and the paths below it. A visit of the whole folder that has not begun serves later hints, too.
    void add(Visit subtree) {
        boolean isWhole = subtree.path().isRoot() && subtree.levels() == ALL_LEVELS;
        if (!isWhole || queuedWhole.add(subtree.cause())) {
            subtrees.addLast(subtree);
        }
    }

    /// The number of paths that are queued, being listed or open.
    int size() {
        return subtrees.size() + listed.size() + open.size();
    }

    /// A directory is being listed; call [#enter] afterwards.
    void list(Visit directory) {
        listed.add(directory);
    }

    /// Visits the children of a directory next.
    void enter(Visit directory, PendingNames children) {
        listed.remove(directory);
        open.addFirst(new Level(directory, children));
    }

    boolean isUnderWay() {
        return !listed.isEmpty() || hasNext();
    }

    /// Whether an event caused one of the visits that are left.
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

    /// Call this only if [#hasNext()].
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

    /// The oldest hint whose visits may still reach the subtree; [Long#MAX_VALUE] if there is none.
    long oldestSequence(Subtree subtree) {
        return open.stream()
                .filter(level -> level.reachesAsFile(subtree.top()))
                .mapToLong(level -> level.directory().sequence())
                .reduce(oldestSequence(subtree.top(), true), Math::min);
    }

    /// The oldest hint whose visits may still find a file in a directory or below it; [Long#MAX_VALUE] if there is
    /// none.
    ///
    /// @param areScansCounted whether visits without an event count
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
