package dev.lockstep.replication.replica.core;

import static dev.lockstep.replication.replica.core.RemoteChange.Suspended.QUEUED;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.HeapBounds;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The committed changes that may be plain, in log order. They are placed from the head of the queue, one slice in each
/// turn, so that later commits can be received. If the head is *stalled*, a plan gets the next slice instead. Only the
/// control loop uses this class.
///
/// A save beside other work is not queued, and `OrderRules` decides whether it passes the queue. A change leaves the
/// queue early if another commit changes its entry or renames a directory. The paths and positions of the queued
/// changes therefore stay valid.
public final class PlacingQueue {
    /// A commit with so few changes is a save, even inside a busy tree, because its node has sent it ahead.
    private static final int SAVES_MAX = 4;

    private final IncomingChanges incoming;
    private final FolderIndex index;
    private final int sliceMax;
    private final BulkWork bulk;
    private final Map<EntryId, QueuedChange> changes = new HashMap<>();
    private final NavigableSet<QueuedChange> inOrder = new TreeSet<>();
    private final Set<EntryId> saves = new HashSet<>();
    private OptionalLong bulkSinceNanos = OptionalLong.empty();
    private boolean isStalled;
    private boolean hasNewSave;
    private boolean hasYielded;

    /// @param entry null if the entry was deleted
    /// @param hasNewContent whether the change creates or edits a file
    public record QueuedChange(
            EntryId id, @Nullable Entry entry, RelativePath path, Completion position, boolean hasNewContent)
            implements Comparable<QueuedChange> {
        private static QueuedChange of(Entry entry, RelativePath path, Applied commit) {
            boolean isNew = entry.revision().logIndex() == commit.logIndex();
            return new QueuedChange(
                    entry.id(),
                    entry,
                    path,
                    Completion.inLog(isNew ? entry.revision() : entry.changed()),
                    isNew && entry.content() instanceof Content.File);
        }

        /// Sorts in log order. One change in the log may create or delete several levels of directories.
        @Override
        public int compareTo(QueuedChange other) {
            int order = position.compareTo(other.position);
            order = order != 0 ? order : Integer.compare(level(), other.level());
            return order != 0 ? order : id.compareTo(other.id);
        }

        private int level() {
            return entry == null ? -path.depth() : path.depth();
        }
    }

    PlacingQueue(IncomingChanges incoming, FolderIndex index, HeapBounds bounds) {
        this.incoming = incoming;
        this.index = index;
        this.sliceMax = bounds.sliceMax();
        this.bulk = new BulkWork(bounds.filesMax() / 8);
    }

    /// Queues the changes of a commit, unless they may have to pass other work. Call this after
    /// [IncomingChanges#committed].
    ///
    /// @param isFromFolder whether the changes were made in this folder, so that there is nothing plain to place
    void take(Applied commit, boolean isFromFolder, AgreedPaths paths, long nowNanos) {
        commit.touched().forEach(this::release);
        if (commit.moved().stream()
                .map(commit.entries()::get)
                .anyMatch(entry -> entry != null && entry.content().isDirectory())) {
            releaseIf(_ -> true);
        }
        List<EntryId> fresh = commit.touched().stream()
                .filter(id -> incoming.indexBefore(id) == commit.logIndex() - 1)
                .toList();
        boolean isQuiet = incoming.size() == size() + fresh.size() && (size() == 0 || bulkSinceNanos.isEmpty());
        boolean isSave = commit.touched().size() <= Math.min(SAVES_MAX, sliceMax) && !haveSavesPiledUp();
        List<QueuedChange> found = fresh.stream()
                .filter(_ -> !isFromFolder && (isQuiet || !isSave))
                .flatMap(id -> describe(id, commit, paths).stream())
                .sorted()
                .toList();
        if (isSave) {
            hasNewSave |= saves.addAll(commit.touched()) && (isFromFolder || !isQuiet);
        } else {
            found.forEach(change -> bulk.count(change.path(), nowNanos));
            bulkSinceNanos = bulkSinceNanos.isPresent() ? bulkSinceNanos : bulk.sinceNanos();
        }
        if (!mayReuseNames(commit)) {
            found.stream()
                    .filter(change -> isQuiet || bulk.contains(change.path(), nowNanos))
                    .forEach(this::add);
        }
    }

    /// A program that rewrites one file after another causes bulk work that consists of small commits.
    private boolean haveSavesPiledUp() {
        if (saves.size() >= sliceMax) {
            saves.retainAll(incoming.window());
        }
        return saves.size() >= sliceMax;
    }

    /// Returns whether the commit may have given a name to another entry. Such a name must be filled without a delay.
    private static boolean mayReuseNames(Applied commit) {
        return !commit.moved().isEmpty()
                || !(commit.entries().isEmpty()
                        || commit.entries().size() == commit.touched().size());
    }

    /// Returns empty for a new symlink, which has to wait for its target.
    private Optional<QueuedChange> describe(EntryId id, Applied commit, AgreedPaths paths) {
        Entry entry = commit.entries().get(id);
        if (entry != null) {
            return entry.content() instanceof Content.Symlink
                    ? Optional.empty()
                    : paths.of(entry).map(path -> QueuedChange.of(entry, path, commit));
        }
        Completion position = Completion.inLog(
                incoming.range(id, () -> null, commit.logIndex()).last());
        return Optional.ofNullable(index.main(id))
                .map(index::path)
                .map(path -> new QueuedChange(id, null, path, position, false));
    }

    /// Queues a new file that a plan has not reached, because many others are waiting for their downloads.
    public void putBack(Entry entry, PendingChange<?> change) {
        add(new QueuedChange(entry.id(), entry, change.path(), change.span().last(), true));
    }

    private void add(QueuedChange change) {
        release(change.id());
        RemoteChange state = incoming.stateOf(change.id()).orElse(null);
        if ((state instanceof RemoteChange.Ready || state instanceof RemoteChange.Held)
                && !FolderRules.FILES.contains(change.path().name())) {
            incoming.suspend(change.id(), QUEUED);
            changes.put(change.id(), change);
            inOrder.add(change);
        }
    }

    /// Returns the next slice, as far as it was committed up to `logIndex`. The changes stay in the queue.
    public List<QueuedChange> slice(long logIndex) {
        return inOrder.stream()
                .limit(sliceMax)
                .takeWhile(change -> change.position().sequence() <= logIndex)
                .toList();
    }

    /// Sets whether the head of the queue needs a plan.
    public void setStalled(boolean isNow) {
        isStalled = isNow;
    }

    /// Adds the next slice of a stalled queue to the coming plan. A new save gets a plan to itself, but never twice in
    /// a row.
    void releaseSlice() {
        hasYielded = hasNewSave && !hasYielded;
        hasNewSave = false;
        for (int i = 0; i < sliceMax && isStalled && !hasYielded && !changes.isEmpty(); i++) {
            release(inOrder.first().id());
        }
        isStalled = false;
    }

    /// Forgets the entries that have been written.
    void forgetPlaced() {
        saves.retainAll(incoming.window());
        bulkSinceNanos = incoming.size() < sliceMax / 2 ? OptionalLong.empty() : bulkSinceNanos;
    }

    /// Adds changes to the next plan ahead of their turn, and returns whether there were any.
    public boolean releaseIf(Predicate<RelativePath> isNeeded) {
        List<QueuedChange> needed =
                inOrder.stream().filter(change -> isNeeded.test(change.path())).toList();
        needed.forEach(change -> release(change.id()));
        return !needed.isEmpty();
    }

    /// Takes an entry out of the queue, and returns whether it was queued. Unless the caller places it, a plan does.
    public boolean release(EntryId id) {
        QueuedChange change = changes.remove(id);
        if (change != null) {
            inOrder.remove(change);
            boolean _ = incoming.resume(id, QUEUED);
        }
        return change != null;
    }

    /// Forgets an entry that leaves the window, so that the queue is never larger than the window.
    public void forget(EntryId id) {
        boolean _ = release(id);
        saves.remove(id);
    }

    /// Returns the queued files that the ordering rules have to know. For later files, the earliest new content
    /// of each directory and node is enough. A deletion may also have to wait for any skipped version.
    public List<QueuedChange> predecessors(boolean ofDeletion) {
        Map<Optional<NodeId>, Set<RelativePath>> seen = new HashMap<>();
        return inOrder.stream()
                .filter(file -> file.hasNewContent()
                        && incoming.is(file.id(), QUEUED)
                        && ((ofDeletion
                                        && incoming.indexBefore(file.id())
                                                < file.position().sequence() - 1)
                                || seen.computeIfAbsent(incoming.origin(file.id()), _ -> new HashSet<>())
                                        .add(file.path().parent())))
                .toList();
    }

    /// Returns whether the entry was committed beside bulk work that began at least 2 s ago.
    public boolean isBesideBulkCopy(EntryId id, RelativePath path, long nowNanos) {
        RemoteChange.Since since = bulkSinceNanos.isEmpty() ? null : incoming.since(id);
        return since != null
                && nowNanos - bulkSinceNanos.getAsLong() >= OrderRules.OVERTAKE_AFTER_NANOS
                && (saves.contains(id) || !bulk.contains(path, since.nanos()));
    }

    /// Returns whether the entry came with a small commit.
    public boolean isSave(EntryId id) {
        return saves.contains(id);
    }

    /// Returns whether a change is queued that was committed up to `logIndex`.
    public boolean hasAnyUpTo(long logIndex) {
        return !inOrder.isEmpty() && inOrder.first().position().sequence() <= logIndex;
    }

    public int size() {
        return changes.size();
    }
}
