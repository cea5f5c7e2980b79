package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.SpillingSet;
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

/// The entries and files that may differ between catalog, index and disk: the input of the next plan. Its heap use is
/// bounded: entries beyond a window are [DeferredEntries], and missing files wait in the [Workspace] until a plan has
/// room for them. Owned by the control loop.
public final class Backlog {
    /// The maximum number of committed changes that the control loop admits at a time.
    public static final int ADMITTED_CHANGES_MAX = 8192;

    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final LongSupplier clock;
    private final DirtySet dirty;
    private final int windowMax;
    private final DeferredEntries deferred;
    /// The first commit of each entry that is not in the folder yet.
    private final Map<EntryId, Since> since = new HashMap<>();
    /// Files that were found missing during a scan. They join the dirty set in parts, after its end.
    private final SpillingSet<Inode> missed;
    /// New files that wait for their turn, outside the dirty set.
    private Set<Inode> resting = Set.of();

    private final DeletedEntries deleted = new DeletedEntries();
    private final CommitPositions positions = new CommitPositions();
    private final List<Runnable> whenComplete = new ArrayList<>();
    /// Entries as they are at [#handledIndex], from the commits since the last plan; empty for a deleted one.
    private Map<EntryId, Optional<Entry>> committed = new HashMap<>();
    /// Comparisons of index and catalog under way, or due at the start.
    private int comparisons = 1;
    /// Whether the backlog has exceeded the window, and still has entries that a comparison has found.
    private boolean hasOverflowed;

    private boolean isComparisonDue;
    private boolean isPlanDue;
    private long plans;
    private volatile long handledIndex;

    /// @param node that proposed the commit
    public record Since(long logIndex, long nanos, Optional<NodeId> node) {}

    /// @param dirty whose files the observation adds to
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

    /// The number of entries that one plan should look at.
    public int windowMax() {
        return windowMax;
    }

    // --- additions ---

    /// A commit has changed these entries.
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

    /// Takes the files out again that a commit of this node has made equal in all three trees, or has deleted: they
    /// need no further plan.
    ///
    /// @param files of its changes, after their outcomes were recorded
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

    /// The deletion of a file is proposed. Unless a commit has changed its entry, no plan needs that before the
    /// outcome.
    public void deleting(IndexRecord file) {
        if (!since.containsKey(file.id())) {
            dirty.entries().remove(file.id());
        }
    }

    /// A record was written, or has to be planned again.
    public void changed(IndexRecord record) {
        recorded(record.inode());
        if (record.content().isDirectory()) {
            dirty.files().addAll(observation.differingIn(record.inode()));
        }
        dirty.entries().add(record.id());
    }

    /// The record of a file was written or removed.
    public void recorded(Inode inode) {
        observation.refresh(inode);
        dirty.files().add(inode);
        isPlanDue = true;
    }

    /// The records below a directory have to be planned again. For a large directory, a comparison finds them.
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

    /// Whether [#changedBelow] has asked for a comparison since the last call. It is expected already.
    public boolean takeComparisonDue() {
        boolean isDue = isComparisonDue;
        isComparisonDue = false;
        return isDue;
    }

    /// A comparison of all of index and catalog begins. The one at the start is expected already.
    public void expectComparison() {
        comparisons++;
    }

    /// Takes a part of the result of a comparison.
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

    /// False during a comparison: more entries may differ than are known.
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

    /// Brings a deferred entry into the next plan.
    ///
    /// @return whether it was deferred
    public boolean hurry(EntryId id) {
        DeferredEntries.Deferred entry = deferred.remove(id);
        if (entry != null) {
            resume(entry);
        }
        return entry != null;
    }

    /// Brings the next deferred entries into the next plan.
    public void load(int limit) {
        deferred.take(limit).forEach(this::resume);
    }

    /// @return whether no entry is deferred any more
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

    /// Takes an entry and its files out of the window.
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

    /// Whether the entry is placed in the order of its commit. If a comparison has found more entries than the window
    /// holds, later commits would otherwise wait for all of them.
    public boolean isInOrder(EntryId id) {
        return since.containsKey(id) || !(hasOverflowed || size() > windowMax);
    }

    /// The number of entries, including the deferred ones.
    public long size() {
        return dirty.entries().size() + deferred.size();
    }

    public boolean contains(EntryId id) {
        return dirty.entries().contains(id) || deferred.contains(id);
    }

    // --- plans ---

    /// Leaves new files out of the next plans; those that were left out so far return.
    public void rest(Set<Inode> files) {
        resting.stream().filter(file -> !files.contains(file)).forEach(dirty.files()::add);
        dirty.files().removeIf(files::contains);
        resting = files;
    }

    public Set<Inode> resting() {
        return resting;
    }

    /// Whether missing files are left out that a plan could propose now.
    public boolean hasMissed() {
        return !missed.isEmpty() && observation.isComplete() && dirty.files().size() < windowMax + observation.items();
    }

    /// Chooses the missing files and deleted entries of the next plan. No plan can do anything for a missing file
    /// before the scan has ended.
    ///
    /// @param hasRoom whether more deletions may be proposed
    public void prepare(boolean hasRoom) {
        postponeMissing();
        if (hasRoom && hasMissed()) {
            for (Inode file : missed.after(null, Math.max(1, windowMax / 4))) {
                missed.remove(file);
                dirty.files().add(file);
            }
        }
        deleted.release(clock.getAsLong(), this::directoryOf);
    }

    /// The input of the next plan.
    ///
    /// @param held see [Reconciler.Scope]
    /// @param isPaused the entries to leave out
    public Reconciler.Scope next(Set<Inode> held, Predicate<EntryId> isPaused) {
        NavigableSet<EntryId> entries = dirty.entries().stream()
                .filter(id -> !isLeftOut(id, isPaused))
                .collect(Collectors.toCollection(TreeSet::new));
        return new Reconciler.Scope(
                new DirtySet(entries, dirty.files()),
                held,
                dirty.entries(),
                deferred.isAnyAwaited(),
                !missed.isEmpty() && observation.isComplete());
    }

    private boolean isLeftOut(EntryId id, Predicate<EntryId> isPaused) {
        return isPaused.test(id) || deleted.held().contains(id);
    }

    /// Takes missing files out of the dirty set while a scan is under way, or if there are too many for one plan.
    public void postponeMissing() {
        boolean isFull = dirty.files().size() > 2 * windowMax + observation.items();
        if (isFull || !observation.isComplete()) {
            dirty.files().removeIf(file -> {
                IndexRecord record = observation.isMissing(file) ? index.record(file) : null;
                boolean isPostponed = record != null
                        && (isFull || !record.content().isDirectory())
                        && observation.at(record.diskName()) == null;
                if (isPostponed) {
                    missed.add(file);
                }
                if (record != null && isPostponed && isFull) {
                    deleting(record);
                }
                return isPostponed;
            });
        }
    }

    /// The directory of a file; a directory itself.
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

    /// The number of plans so far.
    public long plans() {
        return plans;
    }

    /// Replaces the dirty set by the part of it that still differs.
    public void planned(DirtySet left, Predicate<EntryId> isPaused) {
        plans++;
        isPlanDue = false;
        dirty.files().stream().filter(one -> !left.files().contains(one)).forEach(observation::refresh);
        dirty.entries().removeIf(id -> !isLeftOut(id, isPaused));
        dirty.entries().addAll(left.entries());
        dirty.files().clear();
        dirty.files().addAll(left.files());
    }

    /// The steps of the plan have run.
    public void endPlan() {
        since.keySet().retainAll(dirty.entries());
        positions.retain(dirty.entries());
        hasOverflowed = size() > windowMax || (hasOverflowed && size() > since.size());
    }

    // --- progress ---

    /// The backlog covers every commit up to this log index. Any thread.
    public long handledIndex() {
        return handledIndex;
    }

    public void handled(long logIndex) {
        committed.clear();
        handledIndex = Math.max(handledIndex, logIndex);
    }

    /// Keeps the entries of the commit, so that the next plan need not read them. A witness has another catalog.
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

    /// For a plan that has all commits of the catalog.
    public Map<EntryId, Optional<Entry>> takeCommitted() {
        Map<EntryId, Optional<Entry>> taken = committed;
        committed = new HashMap<>();
        return taken;
    }

    /// The folder has every commit up to this log index.
    public long placedIndex() {
        long lowest = isComplete() ? Math.min(handledIndex, deferred.placedIndex()) : 0;
        for (EntryId id : dirty.entries()) {
            lowest = Math.min(lowest, indexBefore(id));
        }
        return lowest;
    }

    /// The last log index at which the folder had the entry.
    public long indexBefore(EntryId id) {
        Since first = since.get(id);
        // Files without an entry have the root instead.
        return id.equals(EntryId.ROOT) ? Long.MAX_VALUE : first == null ? 0 : first.logIndex() - 1;
    }

    public @Nullable Since since(EntryId id) {
        return since.get(id);
    }

    /// Those of the entries whose revision at `logIndex` is not in the folder yet.
    public Set<EntryId> lacking(Set<EntryId> entries, long logIndex) {
        Set<EntryId> left = new HashSet<>(entries);
        if (handledIndex >= logIndex && isComplete()) {
            left.removeIf(id -> !contains(id));
        }
        return left;
    }

    /// Those of the contents that an entry of the dirty set has.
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

    /// The number of files with a local change.
    public int toPropose() {
        return (int) missed.size()
                + (int) Stream.of(dirty.files(), resting)
                        .flatMap(Set::stream)
                        .filter(observation::isDiffering)
                        .distinct()
                        .count();
    }

    /// The number of entries that wait for a step on the folder, and of files without a local change that do.
    public int toPlace() {
        return (int) size()
                + (int) dirty.files().stream()
                        .filter(file -> !observation.isDiffering(file))
                        .map(index::record)
                        .filter(record -> record == null || !dirty.entries().contains(record.id()))
                        .count();
    }
}
