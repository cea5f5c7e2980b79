package dev.lockstep.replication.scan;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.scan.ScanQueue.Queued;
import dev.lockstep.replication.scan.compare.FolderScanner.Cause;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The part of the [ScanQueue] that is on the heap, sorted by [Completion] and indexed by directory. Only the control
/// loop uses this class.
final class QueuedFiles {
    /// The estimated heap bytes of a file without its name, and of a [Branch]. A file shares the rest of its path
    /// with the other files of its directory.
    static final int FILE_BYTES = 256;

    private static final int BRANCH_BYTES = 448;
    /// A directory with at most this many queued files does not count as part of a bulk copy.
    static final int FEW = 32;

    private static final int SEARCHED_MAX = 4096;

    private final Map<RelativePath, Queued> byPath = new HashMap<>();
    private final NavigableSet<Queued> inOrder = new TreeSet<>();
    private final Map<RelativePath, Branch> branches = new HashMap<>();
    /// The queued files that were closed more than once.
    private final Map<RelativePath, Queued> repeated = new HashMap<>();

    private int scanned;
    private int fileBytes;

    /// A directory that contains queued files, directly or in subdirectories.
    private static final class Branch {
        private final RelativePath path;
        private final @Nullable Branch parent;
        private final NavigableSet<Queued> own = new TreeSet<>();
        private final Set<Branch> children = new LinkedHashSet<>();
        /// The number of queued files in this directory and in all its subdirectories.
        private int files;

        Branch(RelativePath path, @Nullable Branch parent) {
            this.path = path;
            this.parent = parent;
        }
    }

    @Nullable
    Queued get(RelativePath path) {
        return byPath.get(path);
    }

    /// Adds a file whose path is not queued yet.
    void add(Queued added) {
        Branch directory = branch(added.path().parent());
        // A path that was read from disk has its own copy of each ancestor.
        Queued file = added.at(directory.path.child(added.path().name()));
        fileBytes += FILE_BYTES + file.path().ownHeapBytes();
        byPath.put(file.path(), file);
        inOrder.add(file);
        if (file.isRepeated()) {
            repeated.put(file.path(), file);
        }
        scanned += file.cause() == Cause.SCAN ? 1 : 0;
        directory.own.add(file);
        for (Branch at = directory; at != null; at = at.parent) {
            at.files++;
        }
    }

    /// Returns the branch of a directory, and creates it and its ancestors if necessary.
    private Branch branch(RelativePath directory) {
        Branch known = branches.get(directory);
        if (known != null) {
            return known;
        }
        Branch branch = branches.computeIfAbsent(RelativePath.ROOT, root -> new Branch(root, null));
        for (Name name : directory.names()) {
            Branch parent = branch;
            branch = branches.computeIfAbsent(parent.path.child(name), path -> new Branch(path, parent));
            parent.children.add(branch);
        }
        return branch;
    }

    @Nullable
    Queued remove(RelativePath path) {
        Queued file = byPath.remove(path);
        if (file == null) {
            return null;
        }
        inOrder.remove(file);
        fileBytes -= FILE_BYTES + path.ownHeapBytes();
        repeated.remove(path);
        scanned -= file.cause() == Cause.SCAN ? 1 : 0;
        Branch directory = Objects.requireNonNull(branches.get(path.parent()));
        directory.own.remove(file);
        RelativePath below = path;
        for (Branch at = directory; at != null; at = at.parent, below = below.parent()) {
            if (--at.files == 0) {
                branches.remove(below.parent());
            }
            if (at.files == 0 && at.parent != null) {
                at.parent.children.remove(at);
            }
        }
        return file;
    }

    /// Returns all queued files, earliest first.
    NavigableSet<Queued> all() {
        return Collections.unmodifiableNavigableSet(inOrder);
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
    ///
    /// @param isQuiet is asked about the latest file of each directory, and may exclude that directory
    List<Queued> outsideBulkCopy(int limit, Predicate<Queued> isQuiet) {
        List<Queued> found = new ArrayList<>();
        Deque<Branch> open = new ArrayDeque<>();
        Optional.ofNullable(branches.get(RelativePath.ROOT)).ifPresent(open::add);
        for (int searched = 0; !open.isEmpty() && found.size() < limit && searched < SEARCHED_MAX; searched++) {
            Branch branch = open.removeFirst();
            if (!branch.own.isEmpty() && branch.own.size() <= FEW && isQuiet.test(branch.own.last())) {
                found.addAll(branch.own);
            }
            branch.children.forEach(branch.files <= FEW ? open::addFirst : open::addLast);
        }
        return found;
    }

    int heapBytes() {
        return fileBytes + BRANCH_BYTES * branches.size();
    }

    int filesBelow(RelativePath directory) {
        Branch branch = branches.get(directory);
        return branch == null ? 0 : branch.files;
    }

    int busyDirectoriesIn(RelativePath directory) {
        Branch branch = branches.get(directory);
        return branch == null ? 0 : branch.children.size();
    }
}
