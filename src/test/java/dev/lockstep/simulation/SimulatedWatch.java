package dev.lockstep.simulation;

import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.content.StagedName;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.replication.watch.Echo;
import dev.lockstep.replication.watch.Hint;
import dev.lockstep.replication.watch.Hint.Cause;
import dev.lockstep.simulation.SimulatedDisk.Inode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Converts changes on a simulated disk into change notifications (hints), as the inotify watcher does. The
/// notifications are delayed and sometimes duplicated. While the watcher is "deaf", all notifications are lost.
final class SimulatedWatch implements SimulatedDisk.Watcher {
    private static final long LATE_NANOS_MAX = Duration.ofMillis(8).toNanos();

    private final Inode folder;
    private final Inode staged;
    private final Echo echo = new Echo(Path.of("staged"), StagedName::isOfNewEntry, StagedName::isOfDeletedEntry);
    private final VirtualTime time;
    private final RandomGenerator random;
    private final Consumer<Hint> sink;
    /// The tops of the trees that have no watches.
    private final Set<Inode> excluded = new HashSet<>();
    private BiPredicate<RelativePath, DiskName> isExcluded = (_, _) -> false;
    private long lastNanos;
    private int renames;
    private boolean isDeaf;
    private boolean hasMissed;

    SimulatedWatch(Inode folder, Inode staged, VirtualTime time, RandomGenerator random, Consumer<Hint> sink) {
        this.folder = folder;
        this.staged = staged;
        this.time = time;
        this.random = random;
        this.sink = sink;
    }

    /// Drops all events until [#hearAgain] is called.
    void goDeaf() {
        isDeaf = true;
    }

    /// Resumes the delivery of events.
    ///
    /// @param tells whether the watcher reports that it lost events, as after a queue overflow. Otherwise only a
    ///     rescan detects the missed changes
    void hearAgain(boolean tells) {
        if (isDeaf && hasMissed && tells) {
            send(new Hint.EverythingDirty("events were lost"));
        }
        isDeaf = false;
        hasMissed = false;
    }

    /// Sets the counterpart of `WatchScope`, which must not use the simulated disk.
    void exclude(BiPredicate<RelativePath, DiskName> scope) {
        isExcluded = scope;
    }

    void refresh(RelativePath path) {
        later(() -> {
            Inode directory = find(path);
            if (directory != null && isWatched(find(path.isRoot() ? path : path.parent()))) {
                watchBelow(path, directory, added -> sink.accept(new Hint.DirtySubtree(added)));
            }
        });
    }

    private void watchBelow(RelativePath path, @Nullable Inode directory, Consumer<RelativePath> added) {
        if (directory == null || directory.kind != Kind.DIRECTORY) {
            return;
        }
        if (!path.isRoot() && isExcluded.test(path, diskName(path))) {
            excluded.add(directory);
            return;
        }
        if (excluded.remove(directory)) {
            added.accept(path);
        }
        directory.children.forEach((name, child) -> watchBelow(path.child(name), child.inode, added));
    }

    private DiskName diskName(RelativePath path) {
        DiskName inRoot = new DiskName(dev.lockstep.disk.index.Inode.ROOT, path.name());
        Inode parent = Objects.requireNonNull(find(path.parent()));
        return parent == folder
                ? inRoot
                : new DiskName(dev.lockstep.disk.index.Inode.of(parent.stamp(), inRoot), path.name());
    }

    private boolean isWatched(@Nullable Inode directory) {
        return directory == null
                || (!excluded.contains(directory) && (directory.self == null || isWatched(directory.self.parent)));
    }

    boolean watchEmpty(RelativePath directory) {
        Inode at = find(directory);
        return at != null && at.children.isEmpty();
    }

    private @Nullable Inode find(RelativePath path) {
        Inode at = folder;
        for (Name name : path.names()) {
            SimulatedDisk.Dentry next = at.children.get(name);
            if (next == null) {
                return null;
            }
            at = next.inode;
        }
        return at;
    }

    CompletableFuture<Void> drain() {
        CompletableFuture<Void> drained = new CompletableFuture<>();
        later(() -> drained.complete(null));
        return drained;
    }

    @Override
    public void dirty(Inode directory, Name name, Cause cause) {
        RelativePath path = path(directory, name);
        if (path != null && !echo.recognize(path, OptionalInt.empty(), cause == Cause.CLOSED)) {
            tell(new Hint.Dirty(path, cause));
        }
    }

    @Override
    public void appeared(Inode directory, Name name) {
        RelativePath path = path(directory, name);
        if (path != null) {
            watchBelow(path, find(path), _ -> {});
            tell(new Hint.DirtySubtree(path));
        }
    }

    @Override
    public void moved(Inode from, Name oldName, Inode to, Name newName, Kind kind) {
        RelativePath source = path(from, oldName);
        RelativePath target = path(to, newName);
        if (target != null) {
            watchBelow(target, find(target), _ -> {});
        }
        if (from == staged) {
            echo.left(oldName, ++renames);
        }
        boolean _ = source != null && echo.recognize(source, OptionalInt.empty(), false);
        if (target != null && echo.recognize(target, OptionalInt.of(from == staged ? renames : 0), false)) {
            return;
        }
        if (to == staged && echo.isRemoval(newName)) {
            return;
        }
        if (source != null && target != null) {
            tell(new Hint.Moved(source, target));
        } else if (source != null) {
            tell(new Hint.Dirty(source, Cause.MOVED_OUT));
        } else if (target != null) {
            tell(kind == Kind.DIRECTORY ? new Hint.DirtySubtree(target) : new Hint.Dirty(target, Cause.MOVED_IN));
        }
    }

    private @Nullable RelativePath path(Inode directory, Name name) {
        RelativePath parent = SimulatedDisk.pathWithin(folder, directory);
        return parent == null || !isWatched(directory) ? null : parent.child(name);
    }

    private void tell(Hint hint) {
        if (isDeaf) {
            hasMissed = true;
            return;
        }
        send(hint);
        if (random.nextInt(16) == 0) {
            send(hint);
        }
    }

    private void send(Hint hint) {
        later(() -> sink.accept(hint));
    }

    private void later(Runnable task) {
        long lateNanos = random.nextInt(8) == 0 ? random.nextLong(LATE_NANOS_MAX) : random.nextLong(200_000);
        lastNanos = Math.max(lastNanos, time.nowNanos() + lateNanos);
        time.at(lastNanos, task);
    }
}
