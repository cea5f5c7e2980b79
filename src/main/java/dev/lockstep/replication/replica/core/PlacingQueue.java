package dev.lockstep.replication.replica.core;

import static dev.lockstep.replication.replica.core.RemoteChange.Suspended.QUEUED;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.HeapBounds;
import java.util.Comparator;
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

/// Hands the files of committed bulk work to the plans in slices, in commit order. A turn of the control loop thus
/// stays short, each file is planned once, and later commits can be received. Changes in quiet directories are not
/// queued, and `OrderRules` decides whether they pass the queued files. Only the control loop uses this class.
///
/// A file leaves the queue early if another commit changes it or renames a directory. The paths and positions of the
/// queued files therefore stay valid.
public final class PlacingQueue {
    /// A commit with so few changes is a save, even inside a busy tree, because its node has sent it ahead.
    private static final int SAVES_MAX = 4;

    private final IncomingChanges incoming;
    private final int sliceMax;
    private final BulkWork bulk;
    private final Map<EntryId, QueuedFile> files = new HashMap<>();
    private final NavigableSet<QueuedFile> inOrder = new TreeSet<>(Comparator.comparing(QueuedFile::position)
            .thenComparing(file -> file.entry().id()));
    private final Set<EntryId> saves = new HashSet<>();
    private OptionalLong bulkSinceNanos = OptionalLong.empty();
    private long inlineBytes;
    private boolean hasNewSave;
    private boolean hasYielded;

    /// @param hasNewContent false if the commit has changed only attributes
    /// @param inlineBytes the size of the content if it is in memory
    public record QueuedFile(
            Entry entry, RelativePath path, Completion position, boolean hasNewContent, int inlineBytes) {
        private static QueuedFile of(Entry entry, RelativePath path, Applied commit) {
            boolean isNew = entry.revision().logIndex() == commit.logIndex();
            return new QueuedFile(
                    entry,
                    path,
                    Completion.inLog(isNew ? entry.revision() : entry.changed()),
                    isNew,
                    isNew ? entry.content().inlineBytes() : 0);
        }
    }

    PlacingQueue(IncomingChanges incoming, HeapBounds bounds) {
        this.incoming = incoming;
        this.sliceMax = bounds.sliceMax();
        this.bulk = new BulkWork(bounds.filesMax() / 8);
    }

    /// Queues the files of a commit that belong to bulk work. Call this after [IncomingChanges#committed].
    void take(Applied commit, AgreedPaths paths, long nowNanos) {
        commit.touched().forEach(this::release);
        if (commit.moved().stream()
                .map(commit.entries()::get)
                .anyMatch(entry -> entry != null && entry.content().isDirectory())) {
            releaseIf(_ -> true);
        }
        if (commit.touched().size() <= Math.min(SAVES_MAX, sliceMax)) {
            hasNewSave |= saves.addAll(commit.touched());
            return;
        }
        List<QueuedFile> written = commit.entries().values().stream()
                .filter(entry -> entry.content() instanceof Content.File
                        && incoming.indexBefore(entry.id()) == commit.logIndex() - 1)
                .sorted(Comparator.comparing(Entry::changed))
                .flatMap(entry -> paths.of(entry).map(path -> QueuedFile.of(entry, path, commit)).stream())
                .toList();
        written.forEach(file -> bulk.count(file.path(), nowNanos));
        bulkSinceNanos = bulkSinceNanos.isPresent() ? bulkSinceNanos : bulk.sinceNanos();
        // A name that the commit has freed must be filled without a delay.
        if (commit.moved().isEmpty() && commit.entries().keySet().containsAll(commit.touched())) {
            written.stream()
                    .filter(file -> bulk.contains(file.path(), nowNanos))
                    .forEach(this::add);
        }
    }

    /// Queues a new file that a plan has not reached, because many others are waiting for their downloads.
    public void putBack(Entry entry, PendingChange<?> change) {
        add(new QueuedFile(entry, change.path(), change.span().last(), true, 0));
    }

    private void add(QueuedFile file) {
        release(file.entry().id());
        RemoteChange state = incoming.stateOf(file.entry().id()).orElse(null);
        if ((state instanceof RemoteChange.Ready || state instanceof RemoteChange.Held)
                && !FolderRules.FILES.contains(file.path().name())) {
            incoming.suspend(file.entry().id(), QUEUED);
            files.put(file.entry().id(), file);
            inOrder.add(file);
            inlineBytes += file.inlineBytes();
        }
    }

    /// Adds the next slice to the coming plan. A new save gets a plan to itself, but never twice in a row.
    void releaseSlice() {
        hasYielded = hasNewSave && !hasYielded;
        hasNewSave = false;
        for (int i = 0; i < sliceMax && !hasYielded && !files.isEmpty(); i++) {
            release(inOrder.first().entry().id());
        }
    }

    /// Forgets the entries that have been written.
    void planned() {
        saves.retainAll(incoming.window());
        bulkSinceNanos = incoming.size() < sliceMax / 2 ? OptionalLong.empty() : bulkSinceNanos;
    }

    /// Adds files to the next plan ahead of their turn, and returns whether there were any.
    public boolean releaseIf(Predicate<RelativePath> isNeeded) {
        List<QueuedFile> needed =
                inOrder.stream().filter(file -> isNeeded.test(file.path())).toList();
        needed.forEach(file -> release(file.entry().id()));
        return !needed.isEmpty();
    }

    void release(EntryId id) {
        QueuedFile file = files.remove(id);
        if (file != null) {
            inlineBytes -= file.inlineBytes();
            inOrder.remove(file);
            boolean _ = incoming.resume(id, QUEUED);
        }
    }

    /// Returns the queued files that the ordering rules have to know. For later files, the earliest new content
    /// of each directory and node is enough. A deletion may also have to wait for any skipped version.
    public List<QueuedFile> predecessors(boolean ofDeletion) {
        Map<Optional<NodeId>, Set<EntryId>> seen = new HashMap<>();
        return inOrder.stream()
                .filter(file -> {
                    EntryId id = file.entry().id();
                    return file.hasNewContent()
                            && incoming.is(id, QUEUED)
                            && ((ofDeletion
                                            && incoming.indexBefore(id)
                                                    < file.position().sequence() - 1)
                                    || seen.computeIfAbsent(
                                                    Optional.ofNullable(incoming.since(id))
                                                            .flatMap(RemoteChange.Since::node),
                                                    _ -> new HashSet<>())
                                            .add(file.entry().parent()));
                })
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

    public int size() {
        return files.size();
    }

    /// Returns the size of the contents that the queued files keep in memory.
    public long inlineBytes() {
        return inlineBytes;
    }
}
