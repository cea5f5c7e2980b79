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

/// Closed files that wait for their comparison, in the order of their [Completion] and by directory. Owned by the
/// control loop.
final class ScanQueue {
    /// Beyond this, hints stay in their queue and the walk pauses.
    static final int FILES_MAX = 40_000;

    /// A directory with no more waiting files is no part of a flood.
    private static final int FEW = 32;

    private static final int SEARCHED_MAX = 4096;

    private final Map<RelativePath, Queued> byPath = new HashMap<>();
    private final NavigableSet<Queued> inOrder = new TreeSet<>();
    private final Map<RelativePath, Branch> branches = new HashMap<>();

    /// The files that were closed more than once.
    private final Map<RelativePath, Queued> repeated = new HashMap<>();

    private int scanned;

    /// @param first      the position of the earliest version that is not read yet
    /// @param closing    the position of the last one
    /// @param sequence   of the first hint that is not handled yet
    /// @param sinceNanos the time of that hint
    /// @param isNamed    whether the file got its name by a rename or by link(2), and so counts as closed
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

    /// A directory with waiting files in it or below it.
    private static final class Branch {
        private final NavigableSet<Queued> own = new TreeSet<>();
        private final Set<Branch> children = new LinkedHashSet<>();
        /// At any depth.
        private int files;
    }

    @Nullable
    Queued get(RelativePath path) {
        return byPath.get(path);
    }

    /// Replaces an earlier closing of the path.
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

    /// The earliest first.
    Collection<Queued> all() {
        return inOrder;
    }

    int size() {
        return byPath.size();
    }

    /// Whether a file waits that had no event.
    boolean hasScanned() {
        return scanned > 0;
    }

    /// The earliest closing in a directory or below it.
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

    /// The files at or below a path that were closed more than once.
    List<Queued> repeated(RelativePath top) {
        return repeated.isEmpty()
                ? List.of()
                : repeated.values().stream()
                        .filter(file -> file.path().startsWith(top))
                        .toList();
    }

    /// Files in directories where few are waiting, such as a letter that is saved while a tree is copied elsewhere.
    /// Those that branch off nearest to the root come first.
    List<Queued> besideFlood(int limit) {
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
