package dev.lockstep.replication.watch;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Maps inotify watch descriptors to the paths of their directories. The kernel returns the same descriptor for
/// the same directory, even after the directory was moved. Thread-safe.
///
/// A directory that was moved away from its path is *adrift*: neither it nor its subdirectories have a known path
/// until the directory is found at its new path.
final class WatchTree {
    private static final class Watched {
        private final int watch;
        private @Nullable Watched parent;
        private @Nullable Name name;
        /// Most directories have no subdirectory, so the map is created for the first child.
        private Map<Name, Watched> children = Map.of();
        /// The path that all events of this directory share. It is outdated after an ancestor was renamed.
        private @Nullable RelativePath path;

        private Watched(int watch) {
            this.watch = watch;
        }
    }

    private final Map<Integer, Watched> byWatch = new HashMap<>();
    private final Set<Watched> adrift = new LinkedHashSet<>();
    private final Watched root;
    /// Caches the last result of [#path], because consecutive events usually come from the same directory.
    private int lastWatch;

    private @Nullable RelativePath lastPath;

    WatchTree(int rootWatch) {
        root = new Watched(rootWatch);
        byWatch.put(rootWatch, root);
    }

    int rootWatch() {
        return root.watch;
    }

    synchronized boolean contains(RelativePath path) {
        return find(path) != null;
    }

    synchronized int size() {
        return byWatch.size();
    }

    /// Returns the path of a watched directory, or null if the watch is unknown or the path of the directory is
    /// unknown.
    @Nullable
    synchronized RelativePath path(int watch) {
        if (watch == lastWatch && lastPath != null) {
            return lastPath;
        }
        Deque<Watched> way = new ArrayDeque<>();
        Watched node = byWatch.get(watch);
        while (node != null && node.name != null) {
            way.push(node);
            node = node.parent;
        }
        lastWatch = watch;
        lastPath = node == root ? sharedPath(way) : null;
        return lastPath;
    }

    /// @param way a directory and its ancestors, outermost first
    private static RelativePath sharedPath(Deque<Watched> way) {
        RelativePath path = RelativePath.ROOT;
        for (Watched node : way) {
            if (node.path == null || !node.path.parent().equals(path)) {
                node.path = path.child(Objects.requireNonNull(node.name));
            }
            path = node.path;
        }
        return path;
    }

    /// Records that the directory at `path` has this watch descriptor. The caller must record its subdirectories
    /// next.
    ///
    /// @return whether the directory is watched from now on, and was not watched before
    synchronized boolean put(RelativePath path, int watch) {
        boolean isNew = !byWatch.containsKey(watch);
        Watched node = byWatch.computeIfAbsent(watch, Watched::new);
        List.copyOf(node.children.values()).forEach(this::leave);
        return !path.isRoot() && attach(node, path) && isNew;
    }

    /// Records that a watched directory was moved to `path`, with everything below it.
    ///
    /// @return false if the watch is unknown, or if the parent of `path` is not in the tree
    synchronized boolean move(int watch, RelativePath path) {
        Watched node = byWatch.get(watch);
        return node != null && watch != root.watch && attach(node, path);
    }

    private boolean attach(Watched node, RelativePath path) {
        leave(node);
        leave(path);
        Watched parent = find(path.parent());
        if (parent != null) {
            parent.children = parent.children.isEmpty() ? new HashMap<>(2) : parent.children;
            parent.children.put(path.name(), node);
            node.parent = parent;
            node.name = path.name();
            adrift.remove(node);
        }
        return parent != null;
    }

    /// Records that there is no longer a directory at `path`.
    synchronized void leave(RelativePath path) {
        Watched node = find(path);
        if (node != null) {
            leave(node);
        }
    }

    private void leave(Watched node) {
        lastPath = null;
        if (node.parent != null && node.name != null) {
            node.parent.children.remove(node.name);
        }
        node.parent = null;
        node.name = null;
        node.path = null;
        adrift.add(node);
    }

    private @Nullable Watched find(RelativePath path) {
        Watched node = root;
        for (Name name : path.names()) {
            node = node.children.get(name);
            if (node == null) {
                return null;
            }
        }
        return node;
    }

    /// Removes a watch that the kernel has dropped.
    synchronized void dropped(int watch) {
        Watched node = byWatch.remove(watch);
        if (node != null) {
            leave(node);
            adrift.remove(node);
        }
    }

    synchronized boolean isAnyAdrift() {
        return !adrift.isEmpty();
    }

    /// Removes all directories that were moved away and have not been found at a new path.
    ///
    /// @return the watch descriptors of those directories and of all their subdirectories
    synchronized List<Integer> removeAdrift() {
        List<Integer> watches = new ArrayList<>();
        adrift.forEach(node -> collect(node, watches));
        adrift.clear();
        return watches;
    }

    private void collect(Watched node, List<Integer> watches) {
        watches.add(node.watch);
        byWatch.remove(node.watch);
        node.children.values().forEach(child -> collect(child, watches));
    }
}
