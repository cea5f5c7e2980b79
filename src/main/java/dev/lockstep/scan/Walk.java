package dev.lockstep.scan;

import dev.lockstep.model.Name;
import dev.lockstep.model.RelativePath;
import dev.lockstep.scan.FolderScanner.Cause;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Visits all paths of subtrees, a directory before its children. Memory grows with the number of names in the
/// open directories. Owned by the control loop.
final class Walk {
    static final int LISTED_MAX = 128;
    private static final int MADE_MAX = 4096;

    /// @param sequence of the hint that caused the visit
    /// @param closing  of a regular file that can wait for its turn; null for other paths
    record Visit(
            RelativePath path,
            long sequence,
            Cause cause,
            @Nullable Closing closing) {
        Visit(RelativePath path, long sequence, Cause cause) {
            this(path, sequence, cause, null);
        }
    }

    /// A regular file that is new, or was changed in place.
    record ListedFile(Name name, Closing closing) {}

    /// The names in a directory that are still to be visited, in the order of the components. Directories come last:
    /// changes need not wait until all subdirectories are compared.
    record Children(Deque<Name> others, Deque<ListedFile> files, SequencedSet<Name> directories) {
        static Children none() {
            return new Children(new ArrayDeque<>(), new ArrayDeque<>(), new LinkedHashSet<>());
        }

        boolean isEmpty() {
            return others.isEmpty() && files.isEmpty() && directories.isEmpty();
        }
    }

    private record Level(Visit directory, Children children) {
        /// Whether a path is left that is `top`, below it or above it.
        boolean reaches(RelativePath top) {
            RelativePath path = directory.path();
            return path.startsWith(top)
                    ? !children.isEmpty()
                    : top.startsWith(path)
                            && children.directories().contains(top.names().get(path.depth()));
        }

        /// Whether `top`, or a path above it, is left and was not listed as a directory.
        boolean reachesAsFile(RelativePath top) {
            RelativePath path = directory.path();
            if (top.depth() <= path.depth() || !top.startsWith(path)) {
                return false;
            }
            Name name = top.names().get(path.depth());
            return children.others().contains(name)
                    || children.files().stream().anyMatch(file -> file.name().equals(name));
        }
    }

    private final Set<RelativePath> made = new HashSet<>();
    private final Deque<Visit> subtrees = new ArrayDeque<>();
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

    /// Queues a path and everything below it.
    void add(Visit subtree) {
        subtrees.addLast(subtree);
    }

    /// A directory is being listed; call [#enter] afterwards.
    void list(Visit directory) {
        listed.add(directory);
    }

    /// Visits the children of a directory next.
    void enter(Visit directory, Children children) {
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
            open.removeFirst();
        }
        return listed.size() < LISTED_MAX && (!open.isEmpty() || !subtrees.isEmpty());
    }

    /// Call this only if [#hasNext()].
    Visit next() {
        if (open.isEmpty()) {
            return subtrees.removeFirst();
        }
        Visit directory = open.getFirst().directory();
        Children children = open.getFirst().children();
        Cause cause = directory.cause() == Cause.SCAN ? Cause.SCAN : Cause.LISTED;
        if (children.others().isEmpty() && !children.files().isEmpty()) {
            ListedFile file = children.files().removeFirst();
            return new Visit(directory.path().child(file.name()), directory.sequence(), cause, file.closing());
        }
        Name name = children.others().isEmpty()
                ? children.directories().removeFirst()
                : children.others().removeFirst();
        return new Visit(directory.path().child(name), directory.sequence(), cause);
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
