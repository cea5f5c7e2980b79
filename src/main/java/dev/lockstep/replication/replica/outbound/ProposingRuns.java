package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.order.PendingChange.Pace;
import dev.lockstep.replication.order.PendingChange.Place;
import dev.lockstep.replication.order.PendingChange.Span;
import dev.lockstep.replication.reconcile.Disk;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.PlainChanges;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.OutgoingChanges;
import dev.lockstep.replication.scan.CloseOrder;
import dev.lockstep.replication.scan.ClosedFile;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.UnscannedFiles;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Proposes plain local changes without a plan. Only the control loop uses this class.
///
/// Changes of attributes and the new directories of bulk work come first, because they wait for nothing. Saved files
/// follow in the order of their events, up to the first one that is not plain or not ready. Deleted files follow
/// once no other change is waiting, also those of a large deleted tree. That order is stricter than the ordering rules,
/// so they are not asked. Everything else is left to the next plan.
public final class ProposingRuns {
    private final FolderTrees trees;
    private final Observation observation;
    private final OutgoingChanges outgoing;
    private final Scans scans;
    private final CloseOrder order;
    private final ProposalGate gate;
    private final ProposedContents contents;
    private final Supplier<Reconciler.Folder> folder;
    private final Consumer<Step.Rebase> rebase;
    private final OpenProposals proposals;
    private final DeletedTreeWalk walk;
    private final DeletionPatience patience = new DeletionPatience();

    private final DeletionDrains drains;

    /// The changes that have no position in the order of saved files.
    ///
    /// @param touched the entries with new attributes, and the new directories
    private record Unpositioned(List<Item> touched, List<IndexRecord> deleted) {}

    /// @param rebase writes the index record of a file that was saved over another one
    public ProposingRuns(
            FolderTrees trees,
            Scans scans,
            ProposalGate gate,
            OpenProposals proposals,
            Supplier<Reconciler.Folder> folder,
            Consumer<Step.Rebase> rebase) {
        this.trees = trees;
        this.observation = trees.observation();
        this.outgoing = trees.outgoing();
        this.scans = scans;
        this.order = gate.order();
        this.gate = gate;
        this.contents = proposals.contents();
        this.folder = folder;
        this.rebase = rebase;
        this.proposals = proposals;
        this.drains = new DeletionDrains(observation, order);
        this.walk = new DeletedTreeWalk(trees.index(), observation.bounds().filesMax());
    }

    /// Proposes the changes that are plain and ready.
    ///
    /// @return whether bulk work is waiting for a copy, a directory, events, its scan or outcomes, and no
    ///     other file could pass it. A plan would then only hold the files back
    public boolean advance(long nowNanos) {
        patience.setPaused(!observation.isComplete(), nowNanos);
        if (outgoing.toCompare().isEmpty() && !proposals.isFull()) {
            trees.backlog().resumeMissing();
        }
        if ((outgoing.toCompare().isEmpty() && outgoing.parked().isEmpty())
                // New directories that are still to be listed may contain earlier files.
                || scans.isFindingMore()
                || observation.pressure() != Disk.Pressure.NONE
                || !gate.isOpenForRuns()) {
            return false;
        }
        if (!observation.isComplete() && observation.items() == 0 && patience.leftNanos(nowNanos) > 0) {
            // The deletion is still going on, and nothing can be proposed until the scan has caught up with it.
            return true;
        }
        PlainChanges plain = new PlainChanges(folder.get());
        for (Step.Rebase step : trees.catalog().walk(view -> plain.replacements(view, outgoing.toCompare()))) {
            rebase.accept(step);
            outgoing.finished(step.instead());
        }
        trees.index().write();
        List<ClosedFile> saved = order.waiting(outgoing.parked());
        saved.sort(Comparator.comparing(ClosedFile::closing));
        Unpositioned others = unpositioned(saved);
        if (others == null) {
            return false;
        }
        walk.setMissing(others.deleted().stream()
                .filter(record -> record.content().isDirectory())
                .map(IndexRecord::inode)
                .collect(Collectors.toSet()));
        if (others.deleted().isEmpty() && !trees.backlog().hasMissed()) {
            if (observation.isComplete()) {
                patience.end();
                drains.forget();
            }
            return proposeTouched(others.touched(), plain, nowNanos)
                    && (saved.isEmpty() ? scans.hasQueuedAttributes() : proposeFiles(saved, plain, nowNanos));
        }
        // A deletion that is not plain waits until no proposal is pending, which might never happen if runs also
        // proposed the other changes.
        return proposeDeletions(
                others.deleted(), saved.isEmpty() && others.touched().isEmpty(), plain, nowNanos);
    }

    /// Proposes the deleted files if all of them are plain, and no earlier change can be waiting or undetected. Returns
    /// whether a plan has to wait for further files or outcomes of a large deletion.
    ///
    /// @param isAlone whether no other change has been found
    private boolean proposeDeletions(List<IndexRecord> deleted, boolean isAlone, PlainChanges plain, long nowNanos) {
        if (deleted.isEmpty()) {
            return false;
        }
        if (!order.names().directories().isEmpty() || isAnyOtherHeld(reason -> reason != HoldReason.UNCONFIRMED)) {
            patience.giveUp();
            drains.forget();
            return false;
        }
        boolean mayPropose = isAlone && !isAnyOtherHeld(_ -> true);
        if (!isLarge(deleted)) {
            patience.end();
            if (mayPropose) {
                proposeSmallDeletion(deleted, plain, nowNanos);
            }
            return false;
        }
        patience.begin(nowNanos);
        if (!mayPropose) {
            return false;
        }
        if (proposals.isFull()) {
            return hasMoreDeletions() || !outgoing.isEmpty();
        }
        List<IndexRecord> confirmed = drains.confirm(deleted);
        if (!drains.areAllConfirmed()) {
            // The program is still deleting, so the scan may be ahead of every drain.
            proposals.expectMore();
            return proposeDeleted(confirmed, plain, nowNanos).isPresent();
        }
        return proposeDeletedSlice(4 * smallDeletionMax(), plain, nowNanos)
                && (hasMoreDeletions() || !outgoing.isEmpty());
    }

    private boolean isAnyOtherHeld(Predicate<HoldReason> cause) {
        return outgoing.isAnyHeld(held -> held.change().kind() != ChangeKind.DELETION
                && cause.test(held.hold().cause().reason()));
    }

    private int smallDeletionMax() {
        return Math.min(PlainChanges.SMALL_DELETION_MAX, observation.bounds().sliceMax());
    }

    private boolean isLarge(List<IndexRecord> deleted) {
        return deleted.size() + outgoing.postponedMissing() > smallDeletionMax()
                || walk.hasMoreThan(smallDeletionMax());
    }

    /// Returns the changed entries besides the saved files, or null if one of them needs a plan. Files that are open
    /// for writing are left out, because nothing waits for them. So are files that were seen open and have been
    /// closed since, because the scan queue has their position.
    private @Nullable Unpositioned unpositioned(List<ClosedFile> saved) {
        Set<Inode> known = saved.stream().map(file -> file.item().inode()).collect(Collectors.toSet());
        Unpositioned others = new Unpositioned(new ArrayList<>(), new ArrayList<>());
        for (Inode file : Stream.concat(outgoing.toCompare().stream(), outgoing.parked().stream())
                .toList()) {
            Item item = observation.item(file);
            IndexRecord record = trees.index().record(file);
            if (item == null) {
                if (record != null && observation.isComplete()) {
                    others.deleted().add(record);
                }
            } else if (record != null && !item.diskName().equals(record.diskName())) {
                return null;
            } else if (!known.contains(file) && observation.isDiffering(file) && !isOpen(item) && !isQueued(item)) {
                if (record == null ? !isDirectoryOfBulkWork(item) : !item.isRead() || !item.hasContentOf(record)) {
                    return null;
                }
                if (record == null ? !lacksDirectory(item) : !item.attributes().equals(record.attributes())) {
                    others.touched().add(item);
                }
            }
        }
        return others;
    }

    /// The files of a new directory wait for its commit. A plan saves that round trip for a small tree, by
    /// proposing it as a whole.
    private boolean isDirectoryOfBulkWork(Item item) {
        return item.content().isDirectory()
                && scans.size() + observation.items() >= observation.bounds().sliceMax();
    }

    /// Returns whether the item is in a new directory that is not committed yet.
    private boolean lacksDirectory(Item item) {
        Inode directory = item.diskName().directory();
        return !directory.equals(Inode.ROOT) && trees.index().record(directory) == null;
    }

    private boolean isOpen(Item item) {
        RelativePath path = observation.path(item.diskName());
        return path != null && (item.isOpen() || scans.mayBeOpen(path)) && isUnordered(path);
    }

    private boolean isQueued(Item item) {
        RelativePath path = item.isRead() ? null : observation.path(item.diskName());
        return path != null && order.isQueued(path) && isUnordered(path);
    }

    private boolean isUnordered(RelativePath path) {
        return order.names().orderedAbove(path).isEmpty() && !FolderRules.FILES.contains(path.name());
    }

    /// Returns whether all the changes were proposed.
    private boolean proposeTouched(List<Item> touched, PlainChanges plain, long nowNanos) {
        List<EntryId> ids = touched.stream()
                .map(item -> trees.index().record(item.inode()))
                .filter(Objects::nonNull)
                .map(IndexRecord::id)
                .toList();
        List<Step.ProposedChange> changes = trees.catalog()
                .walk(
                        ids,
                        view -> touched.stream()
                                .filter(item -> isUnordered(pathOf(item.diskName())))
                                .flatMap(item -> plain.proposalFor(view, item).stream())
                                .toList());
        return proposeAll(changes, nowNanos) == touched.size();
    }

    /// Proposes the deleted files if all of them are plain, and no earlier change can be undetected.
    private void proposeSmallDeletion(List<IndexRecord> deleted, PlainChanges plain, long nowNanos) {
        List<Step.ProposedChange> changes = deletions(deleted, plain);
        // A deletion is conditional if its directory is gone too. A plan puts such a small tree into one commit.
        if (changes.size() == deleted.size()
                && deleted.stream().noneMatch(one -> one.content().isDirectory())
                && changes.stream().allMatch(one -> one.change() instanceof Change.Delete)
                && areEventsDrained()) {
            int _ = proposeAll(changes, nowNanos);
        }
    }

    private boolean areEventsDrained() {
        var _ = drains.confirm(List.of());
        return drains.areAllConfirmed();
    }

    /// Proposes the next entries of a large deletion. Returns false if files are left and none could be proposed.
    private boolean proposeDeletedSlice(int filesMax, PlainChanges plain, long nowNanos) {
        trees.backlog().resumeMissing();
        Unpositioned others = unpositioned(List.of());
        if (others == null || !others.touched().isEmpty()) {
            return false;
        }
        OptionalInt found = proposeDeleted(others.deleted(), plain, nowNanos);
        if (found.isEmpty()) {
            return false;
        }
        // The walk would find the postponed files again, so it waits for them.
        int walked = trees.backlog().hasMissed() ? 0 : proposeAll(deletions(walk.next(filesMax), plain), nowNanos);
        if (walked > 0) {
            patience.renew(nowNanos);
        }
        return found.getAsInt() + walked > 0 || !hasMoreDeletions();
    }

    /// Proposes missing files of a large deletion, and the directories whose entries are all deleted in the catalog.
    /// Other directories wait, and plans find those below a missing directory.
    ///
    /// @return the number of proposed entries; empty if a file needs a plan
    private OptionalInt proposeDeleted(List<IndexRecord> missing, PlainChanges plain, long nowNanos) {
        List<IndexRecord> files =
                missing.stream().filter(one -> !one.content().isDirectory()).toList();
        List<Step.ProposedChange> changes = deletions(files, plain);
        if (changes.size() < files.size()) {
            patience.giveUp();
            return OptionalInt.empty();
        }
        changes.addAll(deletions(emptied(missing), plain));
        int proposed = proposeAll(changes, nowNanos);
        if (proposed > 0) {
            patience.renew(nowNanos);
        }
        return OptionalInt.of(proposed);
    }

    /// Returns the directories in which nothing is recorded, and nothing has a pending proposal.
    private List<IndexRecord> emptied(List<IndexRecord> missing) {
        Set<Inode> busy = outgoing.names().stream().map(DiskName::directory).collect(Collectors.toSet());
        return missing.stream()
                .filter(one -> one.content().isDirectory()
                        && !busy.contains(one.inode())
                        && !trees.index().holdsAny(one.inode()))
                .toList();
    }

    private boolean hasMoreDeletions() {
        return trees.backlog().hasMissed() || walk.hasNext();
    }

    /// Returns for how long plans leave the rest of a large deletion to runs. That ends soon after the runs stop.
    public long deletingNanos(long nowNanos) {
        long leftNanos = patience.leftNanos(nowNanos);
        return leftNanos > 0 && hasMoreDeletions() ? leftNanos : 0;
    }

    /// Proposes the changes that nothing holds back, and returns their number.
    private int proposeAll(List<Step.ProposedChange> plain, long nowNanos) {
        List<Step.ProposedChange> changes = gate.unobstructed(plain);
        changes.forEach(change -> proposeUnpositioned(change, nowNanos));
        return changes.size();
    }

    /// Returns the deletions that are plain.
    private List<Step.ProposedChange> deletions(List<IndexRecord> files, PlainChanges plain) {
        return trees.catalog().walk(files.stream().map(IndexRecord::id).toList(), view -> {
            List<Step.ProposedChange> changes = new ArrayList<>();
            for (IndexRecord file : files) {
                plain.deletionOf(view, file)
                        .filter(one -> isUnordered(pathOf(one)))
                        .ifPresent(changes::add);
            }
            return changes;
        });
    }

    private void proposeUnpositioned(Step.ProposedChange change, long nowNanos) {
        IndexRecord file = change.agreed().getFirst();
        ChangeKind kind = Lineup.isDeletion(change)
                ? ChangeKind.DELETION
                : change.change() instanceof Change.Put ? ChangeKind.NEW_DIRECTORY : ChangeKind.OTHER;
        Span span = new Span(Optional.empty(), Completion.EARLIEST, Completion.EARLIEST, nowNanos, nowNanos, false);
        gate.propose(change, facts(file.inode(), kind, pathOf(change), span, Pace.USUAL), Optional.empty());
    }

    private RelativePath pathOf(Step.ProposedChange change) {
        return change.change().first() instanceof Change.Delete deletion
                ? deletion.entryPath().path()
                : pathOf(change.agreed().getFirst().diskName());
    }

    private RelativePath pathOf(DiskName observed) {
        return Objects.requireNonNull(observation.path(observed));
    }

    /// Returns the result of [#advance].
    private boolean proposeFiles(List<ClosedFile> saved, PlainChanges plain, long nowNanos) {
        UnscannedFiles unscanned = order.unscanned();
        List<ClosedFile> ready = saved.stream()
                .takeWhile(file -> isConfirmed(file, unscanned) && !lacksCopy(file) && !lacksDirectory(file.item()))
                .toList();
        List<Step.ProposedChange> changes = proposals(ready, plain);
        int count = 0;
        while (count < changes.size() && isOf(changes.get(count), ready.get(count))) {
            ClosedFile file = ready.get(count);
            Span span = new Span(
                    Optional.empty(), file.first(), file.closing(), file.sinceNanos(), file.savedNanos(), false);
            ChangeKind kind = file.isNew() ? ChangeKind.NEW_FILE : ChangeKind.EDIT;
            gate.propose(
                    changes.get(count++),
                    facts(file.item().inode(), kind, file.path(), span, unscanned.paceOf(file)),
                    Optional.of(file));
        }
        List<ClosedFile> rest = saved.subList(count, saved.size());
        return count == ready.size() && isBulkWaiting(rest, unscanned, nowNanos) && beginCopies(rest, plain);
    }

    /// Returns whether all files that were completed before this one have been scanned.
    private static boolean isConfirmed(ClosedFile file, UnscannedFiles unscanned) {
        return file.horizon().isPresent()
                && !unscanned.isAnyBefore(file.closing(), file.horizon().getAsLong(), RelativePath.ROOT);
    }

    private boolean lacksCopy(ClosedFile file) {
        return file.item().content() instanceof Content.File content && contents.lacksCopy(content);
    }

    /// Returns the proposals of the files up to the first one that is not plain, without those that are held back.
    private List<Step.ProposedChange> proposals(List<ClosedFile> files, PlainChanges plain) {
        return gate.unobstructed(trees.catalog()
                .walk(view -> files.stream()
                        .map(file ->
                                file.path().equals(observation.path(file.item().diskName())) && isUnordered(file.path())
                                        ? plain.proposalFor(view, file.item())
                                        : Optional.<Step.ProposedChange>empty())
                        .takeWhile(Optional::isPresent)
                        .map(Optional::orElseThrow)
                        .toList()));
    }

    private static boolean isOf(Step.ProposedChange change, ClosedFile file) {
        return change.agreed().getFirst().inode().equals(file.item().inode());
    }

    private static boolean isBulkWaiting(List<ClosedFile> files, UnscannedFiles unscanned, long nowNanos) {
        return !files.isEmpty()
                && unscanned.paceOf(files.getFirst()) == Pace.IN_BULK_COPY
                && files.stream().allMatch(file -> switch (unscanned.paceOf(file)) {
                    case IN_BULK_COPY -> true;
                    case USUAL -> nowNanos - file.savedNanos() < OrderRules.OVERTAKE_AFTER_NANOS;
                    case BESIDE_BULK_COPY, SLOW -> false;
                });
    }

    /// Starts copying the large files among the waiting ones to the voters. Returns false if one of them needs a
    /// plan.
    private boolean beginCopies(List<ClosedFile> waiting, PlainChanges plain) {
        List<ClosedFile> large = waiting.stream()
                .filter(file -> file.item().content() instanceof Content.File content
                        && contents.lacksCopy(content)
                        && contents.copies().obstacle(content).isEmpty()
                        && !lacksDirectory(file.item()))
                .toList();
        List<Step.ProposedChange> changes = proposals(large, plain);
        changes.forEach(contents::ensureCopied);
        return changes.size() == large.size();
    }

    private static PendingChange<Inode> facts(Inode file, ChangeKind kind, RelativePath path, Span span, Pace pace) {
        return new PendingChange<>(file, kind, new Place(path, Optional.empty()), span, pace, Optional.empty());
    }
}
