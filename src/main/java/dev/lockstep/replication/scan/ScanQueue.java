package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// The closed files that are waiting to be scanned, sorted by their [Completion] and indexed by directory. Only
/// the control loop uses this class.
final class ScanQueue {
    /// Backpressure limit: while this many files are queued, further change hints stay in the [Hints] queue, and
    /// the directory walk pauses.
    static final int FILES_MAX = 40_000;

    /// A directory with at most this many queued files does not count as part of a bulk copy.
    private static final int FEW = 32;

    private static final int SEARCHED_MAX = 4096;

    private final Map<RelativePath, Queued> byPath = new HashMap<>();
    private final NavigableSet<Queued> inOrder = new TreeSet<>();
    private final Map<RelativePath, Branch> branches = new HashMap<>();

    /// The queued files that were closed more than once.
    private final Map<RelativePath, Queued> repeated = new HashMap<>();

    private int scanned;

    /// A closed file that is waiting to be scanned.
    ///
    /// @param first the position in the change order of the earliest version that has not been read
    /// @param closing the position in the change order of the latest version
    /// @param sequence the sequence number of the oldest unprocessed change hint for the path
    /// @param sinceNanos the time of that hint
    /// @param isNamed whether the file got its name from a rename or link(2), and therefore counts as closed
    record Queued(
            RelativePath path,
            Completion first,
            Completion closing,
            long sequence,
            long sinceNanos,
            Cause cause,
            boolean isNamed)
            implements Comparable<Queued> {
        @Override
        public int compareTo(Queued other) {
            int order = closing.compareTo(other.closing);
            return order != 0 ? order : path.compareTo(other.path);
        }
    }

    /// A directory that contains queued files, directly or in subdirectories.
    private static final class Branch {
        private final NavigableSet<Queued> own = new TreeSet<>();
        private final Set<Branch> children = new LinkedHashSet<>();
        /// The number of queued files in this directory and in all its subdirectories.
        private int files;
    }

    @Nullable
    Queued get(RelativePath path) {
        return byPath.get(path);
    }

    /// Adds a file to the queue, and replaces any earlier element for the same path.
    void put(Queued file) {
        remove(file.path());
        byPath.put(file.path(), file);
        inOrder.add(file);
        if (file.first().isBefore(file.closing())) {
            repeated.put(file.path(), file);
        }
        scanned += file.cause() == Cause.SCAN ? 1 : 0;
        Branch added = null;
        for (RelativePath at = file.path(); !at.isRoot(); at = at.parent()) {
            Branch branch = branches.computeIfAbsent(at.parent(), _ -> new Branch());
            if (at.depth() == file.path().depth()) {
                branch.own.add(file);
            } else if (added != null) {
                branch.children.add(added);
            }
            branch.files++;
            added = branch.files == 1 ? branch : null;
        }
    }

    @Nullable
    Queued remove(RelativePath path) {
        Queued file = byPath.remove(path);
        if (file == null) {
            return null;
        }
        inOrder.remove(file);
        repeated.remove(path);
        scanned -= file.cause() == Cause.SCAN ? 1 : 0;
        Branch emptied = null;
        for (RelativePath at = path; !at.isRoot(); at = at.parent()) {
            Branch branch = Objects.requireNonNull(branches.get(at.parent()));
            if (at.depth() == path.depth()) {
                branch.own.remove(file);
            } else if (emptied != null) {
                branch.children.remove(emptied);
            }
            branch.files--;
            emptied = branch.files == 0 ? branches.remove(at.parent()) : null;
        }
        return file;
    }

    /// Returns all queued files, earliest first.
    Collection<Queued> all() {
        return inOrder;
    }

    int size() {
        return byPath.size();
    }

    /// Returns whether any queued file was found by a rescan rather than through an inotify event.
    boolean hasScanned() {
        return scanned > 0;
    }

    /// Returns when the earliest queued file in or below the directory was closed, or [Completion#NEVER] if there
    /// is no such file.
    Completion first(RelativePath directory) {
        Branch top = branches.get(directory);
        if (top == null || directory.isRoot()) {
            return top == null ? Completion.NEVER : inOrder.first().closing();
        }
        Completion first = Completion.NEVER;
        for (Deque<Branch> open = new ArrayDeque<>(List.of(top)); !open.isEmpty(); ) {
            Branch branch = open.removeFirst();
            if (!branch.own.isEmpty() && branch.own.first().closing().isBefore(first)) {
                first = branch.own.first().closing();
            }
            open.addAll(branch.children);
        }
        return first;
    }

    /// Returns the queued files at or below the path that were closed more than once.
    List<Queued> repeated(RelativePath top) {
        return repeated.isEmpty()
                ? List.of()
                : repeated.values().stream()
                        .filter(file -> file.path().startsWith(top))
                        .toList();
    }

    /// Returns queued files that are probably not part of a bulk copy, because few files are queued in their
    /// directories. An example is a document that is saved while a tree is copied elsewhere. Directories closer
    /// to the root come first.
    List<Queued> outsideBulkCopy(int limit) {
        List<Queued> found = new ArrayList<>();
        Deque<Branch> open = new ArrayDeque<>();
        Optional.ofNullable(branches.get(RelativePath.ROOT)).ifPresent(open::add);
        for (int searched = 0; !open.isEmpty() && found.size() < limit && searched < SEARCHED_MAX; searched++) {
            Branch branch = open.removeFirst();
            if (branch.own.size() <= FEW) {
                found.addAll(branch.own);
            }
            branch.children.forEach(branch.files <= FEW ? open::addFirst : open::addLast);
        }
        return found;
    }
}
