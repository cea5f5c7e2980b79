package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.HeapBudget;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
import dev.lockstep.replication.reconcile.Disk;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The entries and files that may differ between the catalog, the folder index and the disk. They are the input
/// of the next reconciliation plan. Only the control loop uses this class.
///
/// The heap usage is bounded. A limited number of entries is kept in memory, and is called the window. The other
/// entries are stored on disk, see [DeferredEntries]. The list of missing files is also stored on disk until
/// their deletions can be proposed.
public final class Backlog {
    /// The estimated memory that one committed change occupies until it is written to the folder, excluding the
    /// file content.
    public static final int ENTRY_BYTES = 1024;
    /// The maximum number of committed changes that may wait for the control loop. Beyond this number, applying
    /// the Raft log blocks.
    public static final int ADMITTED_CHANGES_MAX = HeapBudget.COMMITS.bytes() / ENTRY_BYTES;

    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final LongSupplier clock;
    private final DirtySet dirty;
    private final int windowMax;
    private final DeferredEntries deferred;
    /// For each entry, the first commit that has not been written to the folder yet.
    private final Map<EntryId, Since> since = new HashMap<>();
    /// The files that a scan has found missing. After the scan has ended, they are handed over to reconciliation
    /// in batches.
    private final SpillingSet<Inode> missed;
    /// New files that have to wait for earlier changes. Reconciliation skips these files, because they are not
    /// added to the set `dirty`.
    private Set<Inode> resting = Set.of();

    private final DeletedEntries deleted = new DeletedEntries();
    private final CommitPositions positions = new CommitPositions();
    private final List<Runnable> whenComplete = new ArrayList<>();
    /// Caches the catalog entries that commits have changed since the last reconciliation plan. Each value is the
    /// entry as of the log index [#handledIndex], or empty if the entry was deleted.
    private Map<EntryId, Optional<Entry>> committed = new HashMap<>();
    /// The number of comparisons between folder index and catalog that are in progress or expected. One
    /// comparison is expected when the node starts.
    private int comparisons = 1;
    /// Whether the backlog has outgrown its memory limit. The flag stays set while the backlog contains entries
    /// from a full comparison with the catalog.
    private boolean hasOverflowed;

    private boolean isComparisonDue;
    private boolean isPlanDue;
    private long plans;
    private volatile long handledIndex;

    /// The earliest commit that has changed an entry and has not been written to the folder yet.
    ///
    /// @param node the node that proposed the commit
    public record Since(long logIndex, long nanos, Optional<NodeId> node) {}

    /// @param dirty the entries and files to reconcile. `observation` adds changed files to the same set
    public Backlog(Catalog catalog, FolderIndex index, Observation observation, DirtySet dirty, LongSupplier clock) {
        this.windowMax = observation.bounds().filesMax();
        this.deferred = new DeferredEntries(observation.bounds().workspace(), windowMax);
        this.missed = observation.bounds().inodes();
        this.catalog = catalog;
        this.index = index;
        this.observation = observation;
        this.dirty = dirty;
        this.clock = clock;
    }

    public DirtySet dirty() {
        return dirty;
    }

    public DeletedEntries deleted() {
        return deleted;
    }

    public DeferredEntries deferred() {
        return deferred;
    }

    public CommitPositions positions() {
        return positions;
    }

    /// Returns the maximum number of entries that one reconciliation plan should cover.
    public int windowMax() {
        return windowMax;
    }

    // --- additions ---

    /// Adds the entries that a commit has changed.
    public void touched(Set<EntryId> entries, long logIndex, Optional<NodeId> node) {
        Since now = new Since(logIndex, clock.getAsLong(), node);
        entries.forEach(id -> {
            if (!hurry(id)) {
                since.putIfAbsent(id, now);
            }
        });
        dirty.entries().addAll(entries);
        isPlanDue = true;
    }

    /// Removes files from the backlog after this node's own proposal was committed. A file is removed if the
    /// commit has deleted it, or if it is now the same in the catalog, in the folder index and on disk.
    ///
    /// @param files the files that the commit has changed. The folder index must already reflect the commit
    public void settle(List<IndexRecord> files, Applied commit, ProposedFiles undecided) {
        for (IndexRecord file : files) {
            IndexRecord record = index.record(file.inode());
            EntryId id = record == null ? file.id() : record.id();
            Entry entry = commit.entries().get(id);
            boolean isSettled = !file.content().isDirectory()
                    && commit.touched().contains(id)
                    && !observation.isDiffering(file.inode())
                    && !undecided.contains(file.inode())
                    && index.of(id).size() == (record == null ? 0 : 1)
                    && (record == null ? entry == null : entry != null && isSame(record, entry));
            if (isSettled) {
                dirty.files().remove(file.inode());
                dirty.entries().remove(id);
                committed.remove(id);
            }
        }
    }

    private boolean isSame(IndexRecord record, Entry entry) {
        Item directory = observation.item(record.diskName().directory());
        IndexRecord parent = entry.parent().equals(EntryId.ROOT) ? null : index.main(entry.parent());
        boolean isInParent = entry.parent().equals(EntryId.ROOT)
                ? record.diskName().directory().equals(Inode.ROOT)
                : parent != null && directory != null && parent.inode().equals(directory.inode());
        return isInParent
                && !record.isSpare()
                && record.intent().isEmpty()
                && record.diskName().name().equals(entry.name())
                && record.revision().equals(entry.revision())
                && record.content().equals(entry.content())
                && record.attributes().equals(entry.attributes());
    }

    /// Removes a file's catalog entry from reconciliation while this node is proposing the deletion of the file.
    /// Does nothing if a commit has changed the entry and is not in the folder yet.
    public void deleting(IndexRecord file) {
        if (!since.containsKey(file.id())) {
            dirty.entries().remove(file.id());
        }
    }

    /// Schedules a file and its catalog entry to be reconciled again, for example because the file's index record
    /// has changed.
    public void changed(IndexRecord record) {
        recorded(record.inode());
        if (record.content().isDirectory()) {
            dirty.files().addAll(observation.differingIn(record.inode()));
        }
        dirty.entries().add(record.id());
    }

    /// Schedules a file to be reconciled again after its index record was written or removed.
    public void recorded(Inode inode) {
        observation.refresh(inode);
        dirty.files().add(inode);
        isPlanDue = true;
    }

    /// Passes the index records of a directory's children to `each`, so that the children are reconciled again.
    /// For a large directory, passes only the first records, and requests a full comparison with the catalog to
    /// find the rest.
    public void changedBelow(Inode directory, Consumer<IndexRecord> each) {
        Cursor<IndexRecord> children = index.children(directory);
        for (int i = 0; i < windowMax / 8 && children.hasNext(); i++) {
            each.accept(children.next());
        }
        if (children.hasNext() && !isComparisonDue) {
            isComparisonDue = true;
            expectComparison();
        }
    }

    public boolean isComparisonDue() {
        return isComparisonDue;
    }

    /// Returns whether [#changedBelow] has requested a full comparison with the catalog, and clears the request.
    /// The caller has to start the comparison, but must not call [#expectComparison] for it.
    public boolean takeComparisonDue() {
        boolean isDue = isComparisonDue;
        isComparisonDue = false;
        return isDue;
    }

    /// Tells the backlog that a full comparison of the folder index with the catalog is about to start. This call
    /// is not needed for the first comparison after the node starts.
    public void expectComparison() {
        comparisons++;
    }

    /// Adds a batch of differences between the folder index and the catalog to the backlog.
    public void found(Differences.Page page) {
        page.entries().stream()
                .filter(one -> !dirty.entries().contains(one.id()))
                .forEach(one -> deferred.addPending(one, Optional.empty()));
        dirty.files().addAll(page.files());
        if (page.isLast()) {
            comparisons--;
            isPlanDue = true;
            boolean _ = loadIfAllFit();
        }
        if (isComplete()) {
            whenComplete.forEach(Runnable::run);
            whenComplete.clear();
        }
    }

    /// Returns whether the backlog contains every entry that differs from the catalog. Returns false while a full
    /// comparison is pending or running.
    public boolean isComplete() {
        return comparisons == 0;
    }

    public void whenComplete(Runnable task) {
        if (isComplete()) {
            task.run();
        } else {
            whenComplete.add(task);
        }
    }

    // --- the window ---

    /// Loads an entry from the on-disk part of the backlog into memory, so that the next reconciliation plan
    /// includes the entry.
    ///
    /// @return false if the entry was not among the [DeferredEntries]
    public boolean hurry(EntryId id) {
        DeferredEntries.Deferred entry = deferred.remove(id);
        if (entry != null) {
            resume(entry);
        }
        return entry != null;
    }

    /// Loads up to `limit` entries from the on-disk part of the backlog into memory, so that the next
    /// reconciliation plan includes them.
    public void load(int limit) {
        deferred.take(limit).forEach(this::resume);
    }

    /// Loads the on-disk part of the backlog into memory, if the whole backlog has at most [#windowMax] entries.
    ///
    /// @return whether the whole backlog is in memory
    public boolean loadIfAllFit() {
        if (!deferred.isEmpty() && isComplete() && size() <= windowMax) {
            deferred.beginPass();
            load(windowMax);
        }
        return deferred.isEmpty();
    }

    private void resume(DeferredEntries.Deferred entry) {
        since.compute(entry.id(), (_, _) -> entry.since().orElse(null));
        positions.resume(entry);
        dirty.entries().add(entry.id());
        isPlanDue = true;
    }

    /// Removes an entry and its files from the in-memory part of the backlog.
    public void remove(EntryId id) {
        dirty.entries().remove(id);
        since.remove(id);
        positions.remove(id);
        index.of(id).forEach(record -> dirty.files().remove(record.inode()));
    }

    public DeferredEntries.Position position(EntryId id) {
        return new DeferredEntries.Position(
                positions
                        .of(id, () -> catalog.<@Nullable Entry>read(view -> view.entry(id)), handledIndex)
                        .last(),
                id);
    }

    /// Returns whether the entry has to be written to the folder in commit order. The only exception is an entry
    /// that a full comparison with the catalog has found, if the backlog is too large for memory. Without this
    /// exception, every later commit would have to wait for that whole backlog.
    public boolean isInOrder(EntryId id) {
        return since.containsKey(id) || !(hasOverflowed || size() > windowMax);
    }

    /// Returns the number of entries in the backlog, both in memory and on disk.
    public long size() {
        return dirty.entries().size() + deferred.size();
    }

    public boolean contains(EntryId id) {
        return dirty.entries().contains(id) || deferred.contains(id);
    }

    // --- plans ---

    /// Excludes the given new files from reconciliation. The set replaces the set from the previous call, so
    /// files that are no longer listed are reconciled again.
    public void rest(Set<Inode> files) {
        resting.stream().filter(file -> !files.contains(file)).forEach(dirty.files()::add);
        dirty.files().removeIf(files::contains);
        resting = files;
    }

    public Set<Inode> resting() {
        return resting;
    }

    /// Returns whether missing files are queued whose deletions can be proposed now.
    public boolean hasMissed() {
        return !missed.isEmpty() && observation.isComplete() && dirty.files().size() < windowMax + observation.items();
    }

    /// Chooses the missing files and the deleted entries that the next reconciliation plan covers. Missing files
    /// are postponed until the scan has ended, because their deletion cannot be proposed earlier.
    ///
    /// @param hasCapacity whether more deletions may be proposed
    public void prepare(boolean hasCapacity) {
        postponeMissing();
        if (hasCapacity && hasMissed()) {
            for (Inode file : missed.after(null, Math.max(1, windowMax / 4))) {
                missed.remove(file);
                dirty.files().add(file);
            }
        }
        deleted.release(clock.getAsLong(), this::directoryOf);
    }

    /// Returns the input of the next reconciliation plan.
    ///
    /// @param held the files whose rename or deletion has to wait, see [Reconciler.Scope]
    /// @param due the missing files whose deletion cannot wait for the end of the scan
    /// @param isPaused selects the entries that the plan has to skip
    public Reconciler.Scope next(Set<Inode> held, Set<Inode> due, Predicate<EntryId> isPaused) {
        NavigableSet<EntryId> entries = dirty.entries().stream()
                .filter(id -> !isLeftOut(id, isPaused))
                .collect(Collectors.toCollection(TreeSet::new));
        return new Reconciler.Scope(
                new DirtySet(entries, dirty.files()),
                held,
                due,
                dirty.entries(),
                deferred.isAnyAwaited(),
                !missed.isEmpty() && observation.isComplete());
    }

    private boolean isLeftOut(EntryId id, Predicate<EntryId> isPaused) {
        return isPaused.test(id) || deleted.held().contains(id);
    }

    /// Postpones the reconciliation of missing files by moving them to the queue `missed`. This happens while a
    /// scan is in progress, or if there are too many files for one reconciliation plan.
    public void postponeMissing() {
        boolean isFull = dirty.files().size() > 2 * windowMax + observation.items();
        boolean isLong = observation.pressure() != Disk.Pressure.NONE;
        if (isFull || !observation.isComplete()) {
            dirty.files().removeIf(file -> {
                IndexRecord record = observation.isMissing(file) ? index.record(file) : null;
                boolean isPostponed = record != null
                        && (isFull || isLong || !record.content().isDirectory())
                        && observation.at(record.diskName()) == null;
                if (isPostponed) {
                    missed.add(file);
                }
                if (record != null && isPostponed && (isFull || isLong)) {
                    deleting(record);
                }
                return isPostponed;
            });
        }
    }

    /// Returns the parent directory of a file. If the entry is a directory, returns the entry itself.
    private EntryId directoryOf(EntryId entry) {
        IndexRecord record = index.main(entry);
        IndexRecord directory = record == null || record.content().isDirectory()
                ? record
                : index.record(record.diskName().directory());
        return directory == null ? entry : directory.id();
    }

    public void planIf(boolean isDue) {
        isPlanDue |= isDue;
    }

    public boolean isPlanDue() {
        return isPlanDue;
    }

    /// Returns the number of reconciliation plans that have been computed so far.
    public long plans() {
        return plans;
    }

    /// Updates the backlog after a reconciliation plan. The backlog keeps the entries and files that still differ
    /// (`left`), and the entries that the plan has skipped.
    public void planned(DirtySet left, Predicate<EntryId> isPaused) {
        plans++;
        isPlanDue = false;
        dirty.files().stream().filter(one -> !left.files().contains(one)).forEach(observation::refresh);
        dirty.entries().removeIf(id -> !isLeftOut(id, isPaused));
        dirty.entries().addAll(left.entries());
        dirty.files().clear();
        dirty.files().addAll(left.files());
    }

    /// Forgets the commit positions of entries that are no longer in the in-memory backlog. Call this after a
    /// reconciliation plan has run.
    public void endPlan() {
        since.keySet().retainAll(dirty.entries());
        positions.retain(dirty.entries());
        hasOverflowed = size() > windowMax || (hasOverflowed && size() > since.size());
    }

    // --- progress ---

    /// Returns the log index up to which every commit has been added to the backlog. Thread-safe.
    public long handledIndex() {
        return handledIndex;
    }

    public void handled(long logIndex) {
        committed.clear();
        handledIndex = Math.max(handledIndex, logIndex);
    }

    /// Records that the control loop has received a commit, see [#handledIndex]. Also caches the catalog entries
    /// that the commit has changed, so that reconciliation does not have to read them again. Nothing is cached on
    /// a witness node, because its replica uses a separate, empty catalog.
    public void handled(Applied commit) {
        boolean isNext = commit.logIndex() > handledIndex && commit.logIndex() <= catalog.appliedIndex();
        if (!isNext || committed.size() > ADMITTED_CHANGES_MAX) {
            handled(commit.logIndex());
            return;
        }
        for (EntryId id : commit.touched()) {
            committed.put(id, Optional.ofNullable(commit.entries().get(id)));
        }
        handledIndex = commit.logIndex();
    }

    /// Returns and clears the cached catalog entries. The cache is valid only if the control loop has received
    /// every commit that the catalog has applied.
    public Map<EntryId, Optional<Entry>> takeCommitted() {
        Map<EntryId, Optional<Entry>> taken = committed;
        committed = new HashMap<>();
        return taken;
    }

    /// Returns the log index up to which every commit is in the folder.
    public long placedIndex() {
        long lowest = isComplete() ? Math.min(handledIndex, deferred.placedIndex()) : 0;
        for (EntryId id : dirty.entries()) {
            lowest = Math.min(lowest, indexBefore(id));
        }
        return lowest;
    }

    /// Returns the last log index at which the folder's copy of the entry was up to date; 0 if that is unknown.
    public long indexBefore(EntryId id) {
        Since first = since.get(id);
        // A file without a catalog entry uses the id of the root directory as a placeholder.
        return id.equals(EntryId.ROOT) ? Long.MAX_VALUE : first == null ? 0 : first.logIndex() - 1;
    }

    public @Nullable Since since(EntryId id) {
        return since.get(id);
    }

    /// Returns the subset of `entries` whose revision at `logIndex` is not in the folder yet.
    public Set<EntryId> lacking(Set<EntryId> entries, long logIndex) {
        Set<EntryId> left = new HashSet<>(entries);
        if (handledIndex >= logIndex && isComplete()) {
            left.removeIf(id -> !contains(id));
        }
        return left;
    }

    /// Returns those of the given file contents that a backlog entry still needs. Only the backlog entries in
    /// memory are checked.
    public Set<Digest> awaited(Set<Digest> contents) {
        Set<Digest> awaited = new HashSet<>();
        if (contents.isEmpty()) {
            return awaited;
        }
        return catalog.read(view -> {
            for (EntryId id : dirty.entries()) {
                Entry entry = view.entry(id);
                if (entry != null && entry.content() instanceof Content.File file && contents.contains(file.digest())) {
                    awaited.add(file.digest());
                }
            }
            return awaited;
        });
    }

    /// Returns the number of files that have a local change.
    public int toPropose() {
        return (int) missed.size()
                + (int) Stream.of(dirty.files(), resting)
                        .flatMap(Set::stream)
                        .filter(observation::isDiffering)
                        .distinct()
                        .count();
    }

    /// Returns the number of entries that still have to be written to the folder. Files without a local change
    /// that still have to be reconciled are counted too.
    public int toPlace() {
        return (int) size()
                + (int) dirty.files().stream()
                        .filter(file -> !observation.isDiffering(file))
                        .map(index::record)
                        .filter(record -> record == null || !dirty.entries().contains(record.id()))
                        .count();
    }
}
