package dev.lockstep.replication.watch;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.folder.DirectoryHandle;
import dev.lockstep.disk.folder.FolderException;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.folder.Inotify;
import dev.lockstep.disk.folder.Inotify.Event;
import dev.lockstep.disk.folder.NativeFolderRoot;
import dev.lockstep.disk.folder.metadata.DirectoryItem;
import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import dev.lockstep.disk.linux.Errno;
import dev.lockstep.replication.watch.Hint.Cause;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Watches a whole folder with inotify(7). One thread reads and decodes the events. That thread never hashes
/// files and never waits for the consumer of the hints.
///
/// An event about a directory contains only the directory's name. By the time the event is read, that name may
/// belong to another directory or no longer exist. The watcher therefore always watches whichever directory
/// currently has the name, with everything below it. A directory is watched before it is listed, so that no new
/// entry is missed.
///
/// The two events of a rename are paired by their cookie. If the second event does not arrive within a few
/// milliseconds, the entry was moved into or out of the folder. After a read error, the watcher restarts and
/// requests a scan of the whole folder.
public final class InotifyWatcher implements FolderWatch {
    static final String NO_WATCHES = "no inotify watches left: raise fs.inotify.max_user_watches (sysctl)";

    private static final int NO_WATCH = -2;
    private static final long PAIRING_NANOS = 4_000_000;
    private static final long RETRY_NANOS = RetryTimer.PAUSE_NANOS;
    private static final int CLOSE_MILLIS_MAX = 2_000;
    private static final Logger log = LoggerFactory.getLogger(InotifyWatcher.class);

    private final NativeFolderRoot root;
    private final Path barrier;
    private final Echo echo;
    private final Consumer<Hint> sink;
    private final RetryTimer retry;
    private final Thread reader;
    private final CountDownLatch closing = new CountDownLatch(1);
    private final Map<String, CompletableFuture<Void>> drains = new ConcurrentHashMap<>();
    private final AtomicLong drainCount = new AtomicLong();
    /// The old paths of renames whose second event has not arrived yet, by inotify cookie.
    private final Map<Integer, RelativePath> unpairedRenames = new LinkedHashMap<>();
    /// The directories that a scan has listed although they were not being watched.
    private final Set<RelativePath> unwatched = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Problem degraded;
    /// The arguments of [#refresh] that the reader thread has not processed yet.
    private final Set<RelativePath> outdated = ConcurrentHashMap.newKeySet();
    private volatile WatchScope scope = _ -> false;
    private volatile Attached at;
    /// Whether the reader thread has read events but has not yet reported them to `sink`.
    private volatile boolean hasEvents;

    /// The path of the last event if that event moved a file into the folder; otherwise null.
    private @Nullable RelativePath movedIn;

    private final BurstDetector bursts = new BurstDetector();
    /// The subtrees for which inotify watches were added recently. If a directory was renamed at the same time,
    /// some of those watches may be missing, and have to be added again when the rename event is read.
    private final RecentPaths recent = new RecentPaths();
    /// The last time at which the kernel's event queue was found empty.
    private long emptyNanos = System.nanoTime();

    /// An inotify instance and its watches.
    private record Attached(Inotify inotify, WatchTree tree, int barrierWatch, int stagedWatch) {}

    /// @throws FolderException if the kernel has no inotify instance left, or cannot even watch the root
    ///     directory
    public InotifyWatcher(NativeFolderRoot root, Path barrier, Echo echo, Consumer<Hint> sink) throws FolderException {
        this(root, barrier, echo, sink, new RetryTimer(System::nanoTime));
    }

    InotifyWatcher(NativeFolderRoot root, Path barrier, Echo echo, Consumer<Hint> sink, RetryTimer retry)
            throws FolderException {
        this.retry = retry;
        this.echo = echo;
        this.root = root;
        this.barrier = barrier;
        this.sink = sink;
        this.at = attach(root, barrier, echo);
        this.reader = Thread.ofPlatform().name("inotify").daemon(true).unstarted(this::run);
    }

    private static Attached attach(NativeFolderRoot root, Path barrier, Echo echo) throws FolderException {
        Inotify inotify = Inotify.open();
        try (DirectoryHandle top = root.openDirectory(RelativePath.ROOT)) {
            WatchTree tree = new WatchTree(inotify.addWatch(top));
            return new Attached(inotify, tree, inotify.addWatch(barrier), watchStaged(inotify, echo));
        } catch (FolderException refused) {
            inotify.close();
            throw refused;
        }
    }

    /// Watches the staging directory, so that [Echo] can recognize the events that this node causes itself. A
    /// failure is harmless: each file that this node writes or removes then causes one unnecessary scan.
    private static int watchStaged(Inotify inotify, Echo echo) {
        return Io.orElse(() -> inotify.watchRenames(echo.staged()), NO_WATCH);
    }

    /// Adds a watch for every existing directory, and then starts reporting. Every change that is made after this
    /// method returns is reported.
    @Override
    public void start(WatchScope wanted) {
        scope = wanted;
        watchBelow(RelativePath.ROOT);
        reader.start();
    }

    @Override
    public void refresh(RelativePath directory) {
        if (reader.isAlive() && outdated.add(directory) && drains.isEmpty()) {
            var _ = drain();
        }
    }

    @Override
    public WatchState state() {
        int missing = unwatched.size();
        int directories = at.tree().size();
        Problem problem = degraded;
        return problem != null
                ? new WatchState(directories, problem.reason(), problem.code())
                : new WatchState(directories, missing > 0 ? "directories that are not watched: " + missing : null);
    }

    /// Remembers a directory that a scan has listed, if the directory has no inotify watch. The next call of
    /// [#drain] adds the watch if it is still missing.
    @Override
    public synchronized void listed(RelativePath directory) {
        if (!isClosed() && !outdated.contains(directory) && !isWatched(directory)) {
            unwatched.add(directory);
        }
    }

    @Override
    public synchronized boolean watchEmpty(RelativePath directory) {
        if (isClosed() || degraded != null) {
            return false;
        }
        try (DirectoryHandle handle = root.openDirectory(directory)) {
            // The reader thread assigns this watch to the directory's path when it processes the creation event
            // of the directory. That event arrives before all events from inside the directory.
            int _ = at.inotify().addWatch(handle);
            return handle.list().isEmpty();
        } catch (FolderException refused) {
            return false;
        }
    }

    private boolean isWatched(RelativePath directory) {
        try (DirectoryHandle handle = root.openDirectory(directory)) {
            return scope.excludes(directory)
                    || directory.equals(at.tree().path(at.inotify().addWatch(handle)));
        } catch (FolderException gone) {
            return true;
        }
    }

    /// Flushes the events that the kernel has queued before this call. To do so, creates and deletes a file in
    /// the private `barrier` directory, and waits for the event of that deletion.
    ///
    /// @return a future that completes when the sink has received the hints for all earlier events
    @Override
    public CompletableFuture<Void> drain() {
        if (isIdle()) {
            return CompletableFuture.completedFuture(null);
        }
        String name = "drain-" + drainCount.incrementAndGet();
        CompletableFuture<Void> drained = new CompletableFuture<>();
        drains.put(name, drained);
        try {
            // The file may already exist if an earlier run was killed between creating and deleting the file.
            Path cookie = Files.write(barrier.resolve(name), new byte[0]);
            Files.delete(cookie);
        } catch (IOException failure) {
            drains.remove(name);
            drained.completeExceptionally(failure);
        }
        return drained;
    }

    /// Returns whether no event is waiting. The kernel's queue has to be checked before `hasEvents`, because the
    /// reader thread sets that flag before taking an event out of the queue.
    private synchronized boolean isIdle() {
        return !isClosed()
                && unwatched.isEmpty()
                && outdated.isEmpty()
                && at.inotify().isEmpty()
                && !hasEvents;
    }

    // --- reading ---

    private void run() {
        long restartedNanos = System.nanoTime() - RETRY_NANOS;
        noteIfEmpty();
        while (!isClosed()) {
            try {
                readEvents();
            } catch (FolderException | RuntimeException failure) {
                if (!isClosed()) {
                    log.atError().setCause(failure).log("watching the folder failed; restarting the watch");
                    degrade(ErrorCode.OTHER, "reading inotify events failed: " + failure.getMessage());
                    restart(System.nanoTime() - restartedNanos);
                    restartedNanos = System.nanoTime();
                }
            }
        }
    }

    private void readEvents() throws FolderException {
        List<Event> events = at.inotify().read(waitNanos(), () -> hasEvents = true);
        List<Hint> hints = new ArrayList<>();
        recent.forgetBefore(emptyNanos, System.nanoTime());
        int own = 0;
        for (Event event : events) {
            own += event.watch() == at.stagedWatch() ? 1 : 0;
            take(event, hints);
        }
        if (events.isEmpty()) {
            flushUnpairedRenames(hints);
        }
        hints.forEach(sink);
        hasEvents = !unpairedRenames.isEmpty() || at.tree().isAnyAdrift();
        retryIfDegraded();
        noteIfEmpty();
        pauseDuringBurst(events.size(), own, hints);
    }

    private void noteIfEmpty() {
        long nowNanos = System.nanoTime();
        if (recent.isAnySince(emptyNanos)
                && unpairedRenames.isEmpty()
                && at.inotify().isEmpty()) {
            emptyNanos = nowNanos;
        }
    }

    /// @param own how many of the events are about the staging directory
    private void pauseDuringBurst(int events, int own, List<Hint> hints) {
        long pauseNanos = bursts.pauseNanos(events, own, hints, System.nanoTime());
        if (pauseNanos > 0 && events < Inotify.EVENTS_IN_FULL_READ && drains.isEmpty()) {
            LockSupport.parkNanos(pauseNanos);
        }
        bursts.resumed(System.nanoTime());
    }

    private boolean isClosed() {
        return closing.getCount() == 0;
    }

    /// Replaces the inotify instance after an error, and requests a full scan. The first restart is immediate,
    /// and repeated restarts happen at most once a minute. Periodic scans find the changes in the meantime.
    private void restart(long sinceNanos) {
        try {
            if (sinceNanos < RETRY_NANOS && closing.await(RETRY_NANOS - sinceNanos, TimeUnit.NANOSECONDS)) {
                return;
            }
            attachAgain();
            unpairedRenames.clear();
            degraded = null;
            watchBelow(RelativePath.ROOT);
        } catch (FolderException refused) {
            degrade(ErrorCode.OTHER, "cannot restart the inotify watch: " + refused.getMessage());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        reportAll(new Hint.Unwatched());
    }

    /// Reports a hint that requests a scan of the whole folder. Also completes all pending [#drain] calls,
    /// because the full scan makes their events redundant.
    private void reportAll(Hint everything) {
        List<String> waiting = List.copyOf(drains.keySet());
        sink.accept(everything);
        waiting.forEach(name -> complete(drains.remove(name)));
    }

    private synchronized void attachAgain() throws FolderException {
        Attached fresh = attach(root, barrier, echo);
        at.inotify().close();
        at = fresh;
    }

    private synchronized void wake() {
        at.inotify().wake();
    }

    private static void complete(@Nullable CompletableFuture<Void> drain) {
        if (drain != null) {
            drain.complete(null);
        }
    }

    private long waitNanos() {
        if (!unpairedRenames.isEmpty() || at.tree().isAnyAdrift()) {
            return PAIRING_NANOS;
        }
        return degraded == null ? 0 : RETRY_NANOS;
    }

    /// Tries to add the missing watches. Requests a full scan only if all directories are watched afterwards, because
    /// a scan after every attempt might never end in a large folder. The periodic scans cover the time until then.
    private void retryIfDegraded() {
        if (degraded == null || !retry.isDue()) {
            return;
        }
        retry.restart();
        if (areWatchesExhausted()) {
            return;
        }
        degraded = null;
        watchBelow(RelativePath.ROOT);
        if (degraded == null) {
            sink.accept(new Hint.Unwatched());
        }
    }

    /// Asks the kernel for one more watch, which is much cheaper than finding the directories that lack one.
    private boolean areWatchesExhausted() {
        try {
            at.inotify().removeWatch(at.inotify().watchRenames(barrier.resolve("..")));
            return false;
        } catch (FolderException refused) {
            return refused.errno() == Errno.NO_SPACE;
        }
    }

    private void take(Event event, List<Hint> hints) {
        if (event.is(Inotify.OVERFLOW)) {
            watchBelow(RelativePath.ROOT);
            reportAll(new Hint.EverythingDirty("the kernel's event queue overflowed"));
        } else if (event.is(Inotify.MOUNTS)) {
            if (root.disks().haveChanged()) {
                watchBelow(RelativePath.ROOT);
                hints.add(new Hint.Unwatched());
            }
        } else if (event.watch() == at.barrierWatch()) {
            if (event.is(Inotify.DELETE)) {
                drained(event, hints);
            }
        } else if (event.watch() == at.stagedWatch()) {
            if (event.is(Inotify.MOVED_FROM)) {
                echo.left(new Name(event.name()), event.cookie());
            } else if (event.is(Inotify.MOVED_TO) && echo.isRemoval(new Name(event.name()))) {
                unpairedRenames.remove(event.cookie());
            }
        } else if (event.is(Inotify.IGNORED)) {
            at.tree().dropped(event.watch());
        } else if (event.name().size() == 0) {
            ofDirectoryItself(event, hints);
        } else {
            RelativePath directory = at.tree().path(event.watch());
            if (directory != null) {
                named(event, directory.child(new Name(event.name())), hints);
            } else if (at.tree().isAnyAdrift()) {
                // The event may come from a directory that is being renamed and has no known path at present. The
                // whole renamed tree then has to be scanned.
                recent.add(new RecentPaths.Look(RelativePath.ROOT, true), System.nanoTime());
            }
        }
    }

    private void drained(Event event, List<Hint> hints) {
        CompletableFuture<Void> drain = drains.remove(event.name().toUtf8());
        if (drain != null) {
            flushUnpairedRenames(hints);
            refreshOutdated(hints);
            watchListed(hints);
            hints.forEach(sink);
            hints.clear();
            drain.complete(null);
        }
    }

    private void ofDirectoryItself(Event event, List<Hint> hints) {
        boolean isRoot = event.watch() == at.tree().rootWatch();
        if (isRoot && event.is(Inotify.DELETE_SELF | Inotify.MOVE_SELF | Inotify.UNMOUNT)) {
            hints.add(new Hint.RootGone("the folder was renamed, deleted or unmounted"));
        }
    }

    private void named(Event event, RelativePath path, List<Hint> hints) {
        OptionalInt rename = event.is(Inotify.MOVED_TO) ? OptionalInt.of(event.cookie()) : OptionalInt.empty();
        if (FolderRoot.isReserved(path) || echo.recognize(path, rename, event.is(Inotify.CLOSE_WRITE))) {
            return;
        }
        boolean isDirectory = event.is(Inotify.IS_DIRECTORY);
        boolean isJustMovedIn = path.equals(movedIn);
        movedIn = null;
        boolean isPaired = event.is(Inotify.MOVED_TO) && unpairedRenames.containsKey(event.cookie());
        if (isDirectory && !isPaired && event.is(Inotify.CREATE | Inotify.MOVED_TO)) {
            watchBelow(path);
        } else if (isDirectory && event.is(Inotify.MOVED_FROM)) {
            watchIfThere(path);
        }
        if (event.is(Inotify.MOVED_FROM)) {
            unpairedRenames.put(event.cookie(), path);
        } else if (isPaired) {
            RelativePath from = Objects.requireNonNull(unpairedRenames.remove(event.cookie()));
            hints.add(new Hint.Moved(from, path));
            if (isDirectory) {
                followRename(from, path, hints);
            }
        } else if (event.is(Inotify.CREATE | Inotify.MOVED_TO) && isDirectory) {
            hints.add(new Hint.DirtySubtree(path));
        } else if (event.is(Inotify.MOVED_TO)) {
            // If a file is exchanged with a file outside the folder, the kernel first reports that the name
            // was moved away. Discard that earlier event, because the name still exists.
            unpairedRenames.values().remove(path);
            movedIn = path;
            add(hints, path, Cause.MOVED_IN);
        } else if (event.is(Inotify.CREATE)) {
            add(hints, path, Cause.CREATED);
        } else if (event.is(Inotify.DELETE)) {
            add(hints, path, Cause.DELETED);
        } else if (event.is(Inotify.CLOSE_WRITE)) {
            // This node closes each file right after renaming it into the folder. That close event does not
            // indicate a write, so the scan may trust the stat data.
            add(hints, path, isJustMovedIn ? Cause.MOVED_IN : Cause.CLOSED);
        } else if (event.is(Inotify.MODIFY) && !isDirectory) {
            add(hints, path, Cause.MODIFIED);
        } else if (event.is(Inotify.MODIFY | Inotify.ATTRIB)) {
            // If only the mtime is set, the kernel reports a write event, even for a directory.
            add(hints, path, Cause.ATTRIBUTES);
        }
    }

    private static void add(List<Hint> hints, RelativePath path, Cause cause) {
        // Drop the earlier hints that the new hint makes redundant. Writing a file causes at least three
        // events, and many more if the program writes in small pieces.
        Hint next = new Hint.Dirty(path, cause);
        while (!hints.isEmpty() && hints.getLast().isReplacedBy(next)) {
            hints.removeLast();
        }
        hints.add(next);
    }

    /// Treats each rename whose second event has not arrived as a move out of the folder.
    private void flushUnpairedRenames(List<Hint> hints) {
        at.tree().removeAdrift().forEach(at.inotify()::removeWatch);
        unpairedRenames.values().forEach(from -> add(hints, from, Cause.MOVED_OUT));
        unpairedRenames.clear();
    }

    // --- watching ---

    /// Updates the paths of the watches after a directory was renamed. The watches themselves remain valid.
    ///
    /// If the watch of a subdirectory was being added during the rename, the subdirectory may have been unwatched
    /// for a while. Only such subdirectories are listed and reported again.
    private void followRename(RelativePath from, RelativePath to, List<Hint> hints) {
        List<RelativePath> overtaken = recent.afterRename(from, to)
                .filter(_ -> degraded == null && !scope.excludes(to) && reattach(to))
                .map(looks -> looks.stream().map(RecentPaths.Look::path).toList())
                .orElse(List.of(to));
        if (scope.dependsOn(from, to) && !overtaken.contains(to)) {
            // No further hint is needed, because such a rename causes a scan of the whole directory.
            watchBelow(to);
        }
        for (RelativePath directory : overtaken) {
            watchBelow(directory);
            hints.add(new Hint.DirtySubtree(directory));
        }
    }

    private boolean reattach(RelativePath directory) {
        try (DirectoryHandle handle = root.openDirectory(directory)) {
            return at.tree().move(at.inotify().addWatch(handle), directory);
        } catch (FolderException refused) {
            return false;
        }
    }

    /// Call this after a directory was moved away from the path. If another directory already has the path,
    /// starts to watch it. If nothing exists there, the path is not added to `recent`, because a directory that
    /// gets the path later causes an event of its own.
    private void watchIfThere(RelativePath path) {
        try {
            if (root.stat(path) == null) {
                at.tree().leave(path);
                return;
            }
        } catch (FolderException unknown) {
            // The error can be ignored here, because the following attempt to watch the path will report it.
        }
        watchBelow(path);
    }

    private void watchBelow(RelativePath top) {
        watchBelow(top, _ -> {});
    }

    /// @param added receives the top of each tree that was not watched before
    private void watchBelow(RelativePath top, Consumer<RelativePath> added) {
        RelativePath lastAdded = null;
        Deque<RelativePath> open = new ArrayDeque<>();
        open.add(top);
        while (!open.isEmpty() && !isClosed()) {
            RelativePath directory = open.removeLast();
            if (root.disks().isReserved(root, directory) || scope.excludes(directory)) {
                at.tree().leave(directory);
                continue;
            }
            try (DirectoryHandle handle = root.openDirectory(directory)) {
                boolean isNew = at.tree().put(directory, at.inotify().addWatch(handle));
                if (isNew && (lastAdded == null || !directory.startsWith(lastAdded))) {
                    lastAdded = directory;
                    added.accept(directory);
                }
                for (List<DirectoryItem> items = new ArrayList<>(); handle.readNext(items); items.clear()) {
                    for (DirectoryItem item : items) {
                        if (item.isNameable() && isDirectory(directory, item)) {
                            open.addLast(directory.child(item.name()));
                        }
                    }
                }
            } catch (FolderException refused) {
                refused(directory, refused);
            }
        }
        recent.add(new RecentPaths.Look(top, true), System.nanoTime());
    }

    private void refreshOutdated(List<Hint> hints) {
        for (RelativePath directory : List.copyOf(outdated)) {
            outdated.remove(directory);
            if (directory.isRoot() || scope.excludes(directory) == at.tree().contains(directory)) {
                watchBelow(directory, added -> hints.add(new Hint.DirtySubtree(added)));
            }
        }
    }

    private void watchListed(List<Hint> hints) {
        for (RelativePath directory : List.copyOf(unwatched)) {
            if (!isWatched(directory)) {
                log.atWarn().addKeyValue("directory", directory).log("added a missing inotify watch");
                watchBelow(directory);
                hints.add(new Hint.DirtySubtree(directory));
            }
            unwatched.remove(directory);
        }
    }

    private boolean isDirectory(RelativePath directory, DirectoryItem item) throws FolderException {
        if (item.kind() != null) {
            return item.kind() == Kind.DIRECTORY;
        }
        Stamp stamp = root.stat(directory.child(item.name()));
        return stamp != null && stamp.kind() == Kind.DIRECTORY;
    }

    private void refused(RelativePath directory, FolderException refused) {
        switch (refused.errno()) {
            case NOT_FOUND, NOT_DIRECTORY, LOOP -> at.tree().leave(directory);
            case NO_SPACE -> degrade(ErrorCode.INOTIFY_WATCHES, NO_WATCHES);
            default ->
                degrade(ErrorCode.OTHER, "a directory cannot be watched: " + directory + ": " + refused.getMessage());
        }
    }

    private void degrade(ErrorCode code, String reason) {
        if (degraded == null) {
            log.atWarn()
                    .addKeyValue("reason", reason)
                    .log("some directories are not watched; only periodic rescans will find their changes");
        }
        degraded = new Problem(RelativePath.ROOT, code, reason);
        retry.restart();
    }

    @Override
    public void close() {
        closing.countDown();
        wake();
        try {
            reader.join(CLOSE_MILLIS_MAX);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
        synchronized (this) {
            at.inotify().close();
        }
    }
}
