package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Disk;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Reconciler.DirtySet;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.reconcile.UpToDate;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Decides when a reconciliation plan is due, and which of the [OutgoingChanges] and [IncomingChanges] it compares.
/// The transitions that affect both directions are here, too. Only the control loop uses this class.
public final class Backlog {
    /// The estimated memory that one committed change occupies until it is written to the folder, excluding the
    /// file content.
    public static final int ENTRY_BYTES = 1024;

    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final LongSupplier clock;
    private final int windowMax;
    private final OutgoingChanges outgoing;
    private final IncomingChanges incoming;
    private final PlacingQueue queue;
    private final List<Runnable> whenComplete = new ArrayList<>();
    /// Caches the catalog entries that commits have changed since the last reconciliation plan. Each value is the
    /// entry as of the log index [#handledIndex], or empty if the entry was deleted.
    private Map<EntryId, Optional<Entry>> committed = new HashMap<>();
    /// The number of comparisons between folder index and catalog that are in progress or expected. One
    /// comparison is expected when the node starts.
    private int comparisons = 1;

    /// The directories that were loaded ahead of their turn. Each gets one such attempt for each filling of the
    /// window.
    private final Set<EntryId> loadedDirectories = new HashSet<>();

    private boolean isComparisonDue;
    private boolean isPlanDue;
    private boolean isPlanPostponed;
    private long plans;
    private volatile long handledIndex;

    private long committedChanges;

    public Backlog(Catalog catalog, FolderIndex index, OutgoingChanges outgoing, LongSupplier clock) {
        this.catalog = catalog;
        this.index = index;
        this.observation = outgoing.observation();
        this.windowMax = observation.bounds().filesMax();
        this.outgoing = outgoing;
        this.incoming = new IncomingChanges(observation.bounds());
        this.queue = new PlacingQueue(incoming, index, observation.bounds());
        this.clock = clock;
    }

    public OutgoingChanges outgoing() {
        return outgoing;
    }

    public IncomingChanges incoming() {
        return incoming;
    }

    public PlacingQueue queue() {
        return queue;
    }

    /// Returns the maximum number of entries that one reconciliation plan should cover.
    public int windowMax() {
        return windowMax;
    }

    // --- additions ---

    /// Adds the entries that a commit has changed.
    public void committed(Applied commit) {
        incoming.committed(commit, isComplete(), id -> index.main(id) == null, clock.getAsLong());
        committedChanges += commit.touched().size();
    }

    /// Returns the number of changes in all commits since the node started.
    public long committedChanges() {
        return committedChanges;
    }

    /// Queues the changes of a commit that may be plain, and requests a plan for the others. Call this after [#settle],
    /// so that only entries that have to be written are left.
    public void schedule(Applied commit, boolean isFromFolder, AgreedPaths paths) {
        if (isInCatalog(commit)) {
            queue.take(commit, isFromFolder, paths, clock.getAsLong());
        }
        isPlanDue |= isAnyUnqueued();
    }

    /// Returns false on a witness node, because its replica uses a separate, empty catalog.
    private boolean isInCatalog(Applied commit) {
        return commit.logIndex() <= catalog.appliedIndex();
    }

    private boolean isAnyUnqueued() {
        return incoming.isAnyUnqueued()
                || !outgoing.toCompare().isEmpty()
                || !outgoing.parked().isEmpty();
    }

    /// Records that queued changes were placed without a plan. Other changes may have been waiting for them.
    public void placedRuns() {
        queue.forgetPlaced();
        isPlanDue |= isAnyUnqueued();
        if (!isPlanDue) {
            committed.clear();
        }
    }

    /// Removes an entry from the backlog if a step has brought it up to date, so that no plan has to confirm that.
    ///
    /// @param entry null if the entry was deleted
    public void settle(EntryId id, @Nullable Entry entry, Step step) {
        List<IndexRecord> records = index.of(id);
        Inode before = step instanceof Step.OnItem one ? one.item().inode() : null;
        boolean isUpToDate = entry == null
                ? records.isEmpty()
                : records.size() == 1 && UpToDate.isOnDisk(records.getFirst(), entry, index, observation, outgoing);
        if (isUpToDate && (before == null || !observation.isDiffering(before))) {
            Optional.ofNullable(before).ifPresent(outgoing::finished);
            incoming.finished(id);
        }
    }

    /// Removes files from the backlog after this node's own proposal was committed. A file is removed if the
    /// commit has deleted it, or if it is now the same in the catalog, in the folder index and on disk.
    ///
    /// @param files the files that the commit has changed. The folder index must already reflect the commit
    public void settle(List<IndexRecord> files, Applied commit) {
        for (IndexRecord file : files) {
            IndexRecord record = index.record(file.inode());
            EntryId id = record == null ? file.id() : record.id();
            Entry entry = commit.entries().get(id);
            boolean isNew = file.id().equals(EntryId.ROOT) && record != null;
            boolean isInPlace =
                    entry != null && id.equals(file.id()) && !commit.moved().contains(id);
            boolean isSettled = (!file.content().isDirectory() || isNew || isInPlace)
                    && commit.touched().contains(id)
                    && !observation.isDiffering(file.inode())
                    && !outgoing.contains(file.inode())
                    && index.of(id).size() == (record == null ? 0 : 1)
                    && (record == null
                            ? entry == null
                            : entry != null && UpToDate.isOnDisk(record, entry, index, observation, outgoing));
            if (isSettled) {
                outgoing.finished(file.inode());
                incoming.finished(id);
                committed.remove(id);
            }
        }
    }

    /// Removes a file's catalog entry from reconciliation while this node is proposing a change of the file.
    /// Does nothing if a commit has changed the entry and is not in the folder yet.
    public void proposing(IndexRecord file) {
        if (incoming.since(file.id()) == null && !lacksMissedCommit(file.id())) {
            incoming.finished(file.id());
        }
    }

    /// Returns whether the folder lacks a commit that the backlog does not know: one from before the node started,
    /// or from a Raft snapshot. Only a full comparison finds such entries, so no other entry costs a store read.
    private boolean lacksMissedCommit(EntryId id) {
        if (id.equals(EntryId.ROOT) || (isComplete() && !incoming.mayHaveMissedCommits(id))) {
            return false;
        }
        Entry entry = catalog.entry(id);
        if (entry == null) {
            return false;
        }
        IndexRecord record = index.main(id);
        return record == null || !UpToDate.isRecorded(record, entry, index::main);
    }

    /// Schedules a file and its catalog entry to be reconciled again, for example because the file's index record
    /// has changed.
    public void changed(IndexRecord record) {
        recorded(record.inode());
        if (record.content().isDirectory()) {
            observation.differingIn(record.inode()).forEach(outgoing::changed);
        }
        incoming.changed(record.id());
    }

    /// Schedules a file to be reconciled again after its index record was written or removed.
    public void recorded(Inode inode) {
        observation.refresh(inode);
        outgoing.changed(inode);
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
        if (children.hasNext()) {
            requestComparison();
        }
    }

    /// Has the whole folder index compared with the catalog.
    public void requestComparison() {
        if (!isComparisonDue) {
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
        page.entries().forEach(incoming::found);
        page.files().forEach(outgoing::changed);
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

    /// Makes the next plan include an entry, if it is deferred.
    public void load(EntryId id) {
        isPlanDue |= queue.release(id);
        isPlanDue |= incoming.load(id);
    }

    /// Makes the next plan include a queued or deferred directory, unless it is known to be blocked.
    public void loadDirectory(EntryId id) {
        isPlanDue |= queue.release(id);
        DeferredEntries.Deferred directory = incoming.deferred().get(id);
        if (directory != null
                && directory.refusal().isEmpty()
                && directory.ordered().isEmpty()
                && loadedDirectories.add(id)) {
            load(id);
        }
    }

    /// Returns whether [#loadDirectory] has loaded the entry since the window was last filled.
    public boolean isLoadedAhead(EntryId id) {
        return loadedDirectories.contains(id);
    }

    /// Makes the next plan include up to `limit` more deferred entries.
    ///
    /// @param isNewPass whether to start again at the earliest deferred entry
    public void load(int limit, boolean isNewPass) {
        loadedDirectories.clear();
        if (isNewPass) {
            incoming.deferred().beginPass();
        }
        List<DeferredEntries.Deferred> entries = incoming.deferred().take(limit);
        entries.forEach(incoming::load);
        isPlanDue |= !entries.isEmpty();
    }

    /// Loads the on-disk part of the backlog into memory, if the whole backlog has at most [#windowMax] entries.
    ///
    /// @return whether the whole backlog is in memory
    public boolean loadIfAllFit() {
        if (!incoming.deferred().isEmpty() && isComplete() && incoming.size() <= windowMax) {
            load(windowMax, true);
        }
        return incoming.deferred().isEmpty();
    }

    /// Stops comparing the unchanged files of an entry that is suspended or deferred.
    public void dropFilesOf(EntryId id) {
        index.of(id).stream()
                .map(IndexRecord::inode)
                .filter(file -> !observation.isDiffering(file))
                .forEach(outgoing::finished);
    }

    // --- plans ---

    /// Returns whether missing files are queued whose deletions can be proposed now.
    public boolean hasMissed() {
        return outgoing.hasMissing()
                && observation.isComplete()
                && outgoing.toCompare().size() < windowMax + observation.items();
    }

    /// Chooses the missing files and the queued changes that the next reconciliation plan covers. Missing files
    /// are postponed until the scan has ended, because their deletion cannot be proposed earlier.
    ///
    /// @param hasCapacity whether more deletions may be proposed
    /// @param isBehind whether enough files are waiting to be written or downloaded
    public void prepare(boolean hasCapacity, boolean isBehind) {
        if (!isComplete()) {
            var _ = queue.releaseIf(_ -> true);
        } else if (!isBehind) {
            queue.releaseSlice();
        }
        postponeMissing();
        if (hasCapacity) {
            resumeMissing();
        }
    }

    /// Has the next slice of the postponed missing files compared, if their deletions can be proposed now.
    public void resumeMissing() {
        if (hasMissed()) {
            outgoing.resumeMissing(Math.max(1, windowMax / 8));
            isPlanDue = true;
        }
    }

    /// Returns the input of the next reconciliation plan.
    ///
    /// @param held the files whose rename or deletion has to wait, see [Reconciler.Scope]
    /// @param due the missing files whose deletion cannot wait for the end of the scan
    /// @param skipsDeletedTrees whether the files below missing directories are left to runs
    public Reconciler.Scope next(Set<Inode> held, Set<Inode> due, boolean skipsDeletedTrees) {
        DirtySet dirty = new DirtySet(
                incoming.inState(state -> !(state instanceof RemoteChange.Suspended)), outgoing.toCompare());
        boolean isPartial = outgoing.hasMissing() && observation.isComplete();
        return new Reconciler.Scope(
                dirty, held, due, incoming.window(), incoming.deferred().isAnyAwaited(), isPartial, skipsDeletedTrees);
    }

    /// Postpones the reconciliation of missing files. This happens while a scan is in progress, or if there are
    /// too many files for one reconciliation plan.
    public void postponeMissing() {
        boolean isFull = outgoing.toCompare().size() > 2 * windowMax + observation.items();
        boolean isLong = observation.pressure() != Disk.Pressure.NONE;
        if (isFull || !observation.isComplete()) {
            for (Inode file :
                    outgoing.toCompare().stream().filter(observation::isMissing).toList()) {
                IndexRecord record = index.record(file);
                if (record != null
                        && (isFull || isLong || !record.content().isDirectory())
                        && observation.at(record.diskName()) == null) {
                    outgoing.postponeMissing(file);
                    if (isFull || isLong) {
                        proposing(record);
                    }
                }
            }
        }
    }

    public void requestPlan() {
        isPlanDue = true;
    }

    public void requestPlanIf(boolean isDue) {
        isPlanDue |= isDue;
    }

    /// Records that a plan was due, but had to wait for a commit in the control loop's task queue.
    public void postponePlan() {
        isPlanPostponed = true;
    }

    public boolean isPlanPostponed() {
        return isPlanPostponed;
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
    public void planned(DirtySet left) {
        plans++;
        left.entries().forEach(queue::release);
        outgoing.compared(left.files());
        incoming.compared(left.entries());
        queue.forgetPlaced();
        isPlanDue = false;
        isPlanPostponed = false;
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
    /// that the commit has changed, so that reconciliation does not have to read them again.
    public void handled(Applied commit) {
        boolean isNext = commit.logIndex() > handledIndex && isInCatalog(commit);
        if (!isNext || committed.size() > windowMax) {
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
        return isComplete()
                ? Math.min(Math.min(handledIndex, incoming.deferred().placedIndex()), incoming.lowestIndexBefore())
                : 0;
    }

    /// Returns the subset of `entries` whose revision at `logIndex` is not in the folder yet.
    public Set<EntryId> lacking(Set<EntryId> entries, long logIndex) {
        Set<EntryId> left = new HashSet<>(entries);
        if (handledIndex >= logIndex && isComplete()) {
            left.removeIf(id -> !incoming.contains(id));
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
            for (EntryId id : incoming.window()) {
                Entry entry = view.entry(id);
                if (entry != null && entry.content() instanceof Content.File file && contents.contains(file.digest())) {
                    awaited.add(file.digest());
                }
            }
            return awaited;
        });
    }

    /// Returns the number of entries that still have to be written to the folder. Files without a local change
    /// that still have to be reconciled are counted too.
    public int toPlace() {
        return (int) incoming.size()
                + (int) outgoing.toCompare().stream()
                        .filter(file -> !observation.isDiffering(file))
                        .map(index::record)
                        .filter(record -> record == null || !incoming.window().contains(record.id()))
                        .count();
    }
}
