package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.base.model.naming.LockFiles;
import dev.lockstep.base.model.naming.Rotation;
import dev.lockstep.disk.ignore.IgnoreRules;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.Obstacle;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.order.PendingChange.Pace;
import dev.lockstep.replication.order.PendingChange.Place;
import dev.lockstep.replication.order.PendingChange.Span;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.reconcile.UpToDate;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.CommitPositions;
import dev.lockstep.replication.replica.core.DeferredEntries;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.PlacingQueue;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.RemoteChange.Lacking;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Describes the committed changes that are not in this folder yet, as input for the ordering rules. One instance
/// serves one reconciliation plan. This class only collects facts and makes no decisions.
final class RemoteChangeFacts {
    private final FolderTrees trees;
    private final Backlog backlog;
    private final Observation observation;
    private final Reconciler.Plan plan;
    private final PlacingOrder conditions;

    private final Map<Inode, Optional<IndexRecord>> directoryRecords = new HashMap<>();
    private final Map<Inode, Boolean> wanted = new HashMap<>();
    private final Map<RelativePath, Optional<DeferredEntries.Deferred>> firstDeferred = new HashMap<>();
    private final Map<RelativePath, EntryId> deferredHeads = new HashMap<>();
    private final long nowNanos;

    RemoteChangeFacts(FolderTrees trees, Reconciler.Plan plan, PlacingOrder conditions, long nowNanos) {
        this.trees = trees;
        this.backlog = trees.backlog();
        this.observation = trees.observation();
        this.plan = plan;
        this.conditions = conditions;
        this.nowNanos = nowNanos;
    }

    @Nullable
    Entry entry(EntryId id) {
        return plan.entries()
                .computeIfAbsent(id, _ -> trees.catalog().read(view -> Optional.ofNullable(view.entry(id))))
                .orElse(null);
    }

    /// Returns the entries that block an ordered directory because they cannot be written. Only entries from the
    /// on-disk part of the backlog are included. The key is the path at which the write failed.
    Map<RelativePath, EntryId> deferredHeads() {
        return deferredHeads;
    }

    /// Describes the pending change of an entry.
    ///
    /// @return empty if the folder already has the entry's changes, or if the changes are not subject to ordering
    Optional<PendingChange<Lacking>> describe(Lacking lacking) {
        Entry entry = lacking.entry();
        IndexRecord record = lacking.record();
        if (lacking.step() == null && !isPending(entry, record)) {
            return Optional.empty();
        }
        boolean isRemoval = entry == null || lacking.step() instanceof Step.Remove;
        Optional<RelativePath> here =
                record == null ? Optional.empty() : Optional.ofNullable(observation.path(record.diskName()));
        Optional<RelativePath> path =
                entry == null || isRemoval ? here : trees.agreed().of(entry);
        if (path.isEmpty()) {
            return Optional.empty();
        }
        Optional<RelativePath> ordered = trees.agreed()
                .orderedAbove(path.get())
                .or(() -> here.filter(one -> !one.equals(path.get())).flatMap(trees.agreed()::orderedAbove));
        boolean isRemovedLater = lacking.step() == null && isRemoval;
        if (isRemovedLater && ordered.isEmpty()) {
            // Outside ordered directories, no change waits for a removal.
            return Optional.empty();
        }
        ChangeKind kind = entry == null || isRemoval
                ? ofRemoval(entry, Objects.requireNonNull(record))
                : kind(lacking, entry, ordered.isPresent());
        if (isRemovedLater && kind == ChangeKind.OTHER) {
            // A new entry needs this name, so the file is removed when that entry is written.
            return Optional.empty();
        }
        PendingChange<Lacking> change = new PendingChange<>(
                lacking,
                kind,
                place(lacking, path.get(), ordered),
                span(lacking, kind),
                backlog.queue().isBesideBulkCopy(lacking.id(), path.get(), nowNanos)
                        ? Pace.BESIDE_BULK_COPY
                        : Pace.USUAL,
                Optional.empty());
        return Optional.of(obstacle(change).map(change::heldBy).orElse(change));
    }

    /// Describes a queued file, which stands for the later ones in its directory.
    PendingChange<Lacking> describe(PlacingQueue.QueuedChange file) {
        Lacking lacking = new Lacking(file.id(), file.entry(), null, null);
        return new PendingChange<>(
                lacking,
                ChangeKind.EDIT,
                new Place(file.path(), Optional.empty()),
                span(lacking, ChangeKind.EDIT),
                Pace.IN_BULK_COPY,
                Optional.of(new Obstacle(file.path(), HoldReason.NEXT_PLAN)));
    }

    /// Returns whether the entry has a committed change that is not in the folder yet and could delay other
    /// changes. The removal of a directory delays nothing, and is ignored.
    boolean isPending(@Nullable Entry entry, @Nullable IndexRecord record) {
        if (entry == null || record == null) {
            return entry != null
                    || (record != null && !record.content().isDirectory() && observation.item(record.inode()) != null);
        }
        return !record.content().equals(entry.content()) || !UpToDate.hasPath(record, entry, trees.index()::main);
    }

    private ChangeKind kind(Lacking lacking, Entry entry, boolean isOrdered) {
        IndexRecord record = lacking.record();
        if (entry.content().isDirectory()) {
            return record == null ? ChangeKind.NEW_DIRECTORY : ChangeKind.OTHER;
        }
        if (entry.content() instanceof Content.Symlink) {
            return LockFiles.isOne(entry.name(), entry.content()) ? ChangeKind.OTHER : ChangeKind.SYMLINK;
        }
        if (isOrdered && trees.agreed().isLog(entry)) {
            return ChangeKind.APPEND;
        }
        // New local files wait for the ignore rules, so the rules file must not wait for other files.
        boolean isRules = entry.parent().equals(EntryId.ROOT) && entry.name().equals(IgnoreRules.FILE);
        if (isRules
                || !(isOrdered || backlog.incoming().isInOrder(lacking.id()))
                || conditions.isFailing(lacking.id())) {
            return ChangeKind.OTHER;
        }
        if (record == null) {
            return ChangeKind.NEW_FILE;
        }
        if (!UpToDate.hasPath(record, entry, trees.index()::main)) {
            return Rotation.is(record.diskName().name(), entry.name())
                    ? ChangeKind.OTHER
                    : isOrdered ? ChangeKind.EDIT : ChangeKind.NEW_FILE;
        }
        return record.content().equals(entry.content()) ? ChangeKind.OTHER : ChangeKind.EDIT;
    }

    private ChangeKind ofRemoval(@Nullable Entry entry, IndexRecord record) {
        return entry != null
                        || isWanted(record)
                        || LockFiles.isLock(record.diskName().name(), record.content())
                ? ChangeKind.OTHER
                : ChangeKind.DELETION;
    }

    /// Returns whether a new catalog entry has taken over the name of the deleted file, or the name of a deleted
    /// directory above the file.
    private boolean isWanted(IndexRecord gone) {
        Inode inode = gone.diskName().directory();
        Boolean isAbove = wanted.get(inode);
        if (isAbove != null) {
            return isAbove;
        }
        IndexRecord directory = directoryRecords
                .computeIfAbsent(inode, _ -> Optional.ofNullable(trees.index().record(inode)))
                .orElse(null);
        if (directory != null && entry(directory.id()) == null) {
            wanted.put(inode, false);
            isAbove = isWanted(directory);
            wanted.put(inode, isAbove);
            return isAbove;
        }
        EntryId parent = directory == null ? EntryId.ROOT : directory.id();
        return trees.catalog().read(view -> view.child(parent, gone.diskName().name()) != null);
    }

    /// Returns the paths that a change affects. For a symlink, these include the old target and, if the plan has
    /// no step for the symlink, the new target. The new target is needed only so that the status can explain the
    /// delay. The reconciler itself makes a symlink wait for the files below its new target.
    private Place place(Lacking lacking, RelativePath path, Optional<RelativePath> ordered) {
        Entry entry = lacking.entry();
        IndexRecord record = lacking.record();
        if (entry == null || !(entry.content() instanceof Content.Symlink)) {
            return new Place(path, ordered);
        }
        LinkTargets targets = trees.linkTargets();
        return new Place(
                path,
                ordered,
                lacking.step() == null ? targets.of(path, entry.content()) : Optional.empty(),
                record == null ? Optional.empty() : targets.of(path, record.content()));
    }

    private Span span(Lacking lacking, ChangeKind kind) {
        EntryId id = lacking.id();
        Entry entry = lacking.entry();
        RemoteChange.Since since = backlog.incoming().since(id);
        CommitPositions.Range range = backlog.incoming().range(id, lacking::entry, backlog.handledIndex());
        // A new directory has to be created before the files in it. Ignore later renames of the directory,
        // because their log position would sort the directory after its files.
        Revision last = entry != null && kind == ChangeKind.NEW_DIRECTORY ? entry.revision() : range.last();
        Optional<NodeId> origin = backlog.incoming().origin(id);
        // A file that stands in for a deleted predecessor has been outdated since an unknown position.
        boolean isOutdated =
                lacking.record() != null && lacking.record().revision().equals(Revision.OUTDATED);
        long sinceNanos = since == null
                ? backlog.incoming()
                        .held(id)
                        .map(before -> before.change().span().sinceNanos())
                        .orElse(nowNanos)
                : since.nanos();
        // Only the current revision can be written. If each revision had a waiting time of its own, a file that is
        // saved frequently might never be written.
        return new Span(
                origin,
                Completion.inLog(isOutdated ? Revision.NONE : range.first()).min(Completion.inLog(last)),
                Completion.inLog(last),
                sinceNanos,
                sinceNanos,
                conditions.isComparing()
                        || (since != null
                                && backlog.incoming()
                                        .deferred()
                                        .before(new DeferredEntries.Position(last, id), origin)
                                        .isPresent()));
    }

    // --- obstacles ---

    private Optional<Obstacle> obstacle(PendingChange<Lacking> change) {
        Lacking lacking = change.subject();
        if (lacking.step() == null && isChangedHere(lacking)) {
            return Optional.of(new Obstacle(change.path(), HoldReason.LOCAL_CHANGE));
        }
        return inBacklog(change)
                .or(() -> Optional.of(lacking.id())
                        .filter(_ -> lacking.step() == null)
                        .map(id -> new Obstacle(
                                change.path(),
                                plan.awaitingLater().contains(id)
                                        ? HoldReason.LATER_FILES
                                        : conditions.withoutStep(id)))
                        // The symlink could not be updated, so it still points to its old target. Replace the
                        // reason STUCK, because deletions do not wait for a stuck change.
                        .map(own -> own.reason() == HoldReason.STUCK && change.kind() == ChangeKind.SYMLINK
                                ? new Obstacle(own.path(), HoldReason.LATER_FILES)
                                : own));
    }

    private boolean isChangedHere(Lacking lacking) {
        Entry entry = lacking.entry();
        IndexRecord record = lacking.record();
        ProposedFiles undecided = trees.disk().undecided();
        if (record != null || entry == null) {
            return record != null
                    && (observation.isDiffering(record.inode())
                            || observation.isLost(record.inode())
                            || undecided.contains(record.inode()));
        }
        IndexRecord parent =
                entry.parent().equals(EntryId.ROOT) ? null : trees.index().main(entry.parent());
        if (parent == null && !entry.parent().equals(EntryId.ROOT)) {
            return false;
        }
        DiskName name = new DiskName(parent == null ? Inode.ROOT : parent.inode(), entry.name());
        Item occupant = observation.at(name);
        return undecided.contains(name) || (occupant != null && observation.isDiffering(occupant.inode()));
    }

    /// Returns a reason to hold back the change if it may have to wait for backlog entries that are not in memory.
    private Optional<Obstacle> inBacklog(PendingChange<Lacking> change) {
        DeferredEntries deferred = backlog.incoming().deferred();
        if (backlog.isComplete() && deferred.isEmpty()) {
            return Optional.empty();
        }
        Completion last = change.span().last();
        DeferredEntries.Position position = new DeferredEntries.Position(
                new Revision(last.sequence(), (int) last.number()),
                change.subject().id());
        Optional<DeferredEntries.Deferred> head = change.ordered()
                .flatMap(directory -> firstDeferred.computeIfAbsent(directory, deferred::firstIn))
                .filter(first -> first.position().compareTo(position) < 0);
        Optional<Problem> refusal = head.flatMap(DeferredEntries.Deferred::refusal);
        if (refusal.isPresent()) {
            deferredHeads.put(refusal.get().path(), head.orElseThrow().id());
            return Optional.of(new Obstacle(refusal.get().path(), HoldReason.UNWRITABLE));
        }
        boolean needsLaterVersion = change.kind() == ChangeKind.DELETION
                ? deferred.isAnyArriving(last.sequence() + 1)
                        && change.ordered()
                                .flatMap(directory -> firstDeferred.getOrDefault(directory, Optional.empty()))
                                .isPresent()
                : change.kind() != ChangeKind.APPEND
                        && change.subject().step() instanceof Step.OnItem
                        && change.subject().entry() != null
                        && change.ordered()
                                .flatMap(directory -> deferred.firstIn(directory, true))
                                .isPresent();
        if (head.isEmpty() && needsLaterVersion) {
            return Optional.of(new Obstacle(change.path(), HoldReason.SKIPPED_VERSIONS));
        }
        boolean isBehind = head.isPresent()
                || (!backlog.isComplete() && (change.ordered().isPresent() || change.kind() == ChangeKind.DELETION))
                || (change.kind() == ChangeKind.DELETION
                        && change.ordered().isEmpty()
                        && deferred.isAnyArriving(last.sequence()))
                || (change.kind() == ChangeKind.NEW_FILE
                        && backlog.incoming().since(change.subject().id()) != null
                        && deferred.before(position, change.span().origin())
                                .flatMap(files -> files.get(change.path().parent()))
                                .isPresent());
        return isBehind ? Optional.of(new Obstacle(change.path(), HoldReason.BACKLOG)) : Optional.empty();
    }

    // --- skipped versions ---

    /// Returns placeholder changes for file versions that were superseded before they reached this folder. Other
    /// changes in an ordered directory may have been committed while such a version existed. Those changes have
    /// to be written together, and the placeholder joins them into one batch.
    ///
    /// A placeholder covers the log range in which an entry had an earlier name, or in which a deleted entry
    /// still existed. The paths of deleted entries are unknown, so their placeholders apply to every ordered
    /// directory.
    List<PendingChange<Lacking>> skipped(List<PendingChange<Lacking>> changes) {
        List<PendingChange<Lacking>> skipped = new ArrayList<>();
        Map<RelativePath, PendingChange<Lacking>> earliest = new LinkedHashMap<>();
        for (PendingChange<Lacking> change : changes) {
            Entry entry = change.subject().entry();
            change.ordered()
                    .ifPresent(directory -> earliest.merge(
                            directory,
                            change,
                            (one, other) ->
                                    other.span().first().isBefore(one.span().first()) ? other : one));
            if (entry != null && change.ordered().isPresent() && change.kind() == ChangeKind.NEW_DIRECTORY) {
                skipped.add(skipped(
                        change,
                        entry.revision(),
                        backlog.incoming().range(entry.id(), () -> entry, 0).last()));
            }
        }
        long first = earliest.values().stream()
                .mapToLong(change -> change.span().first().sequence())
                .min()
                .orElse(Long.MAX_VALUE);
        for (CommitPositions.Range range : backlog.incoming()
                .positions()
                .skippedSince(new Revision(backlog.incoming().deferred().isEmpty() ? first : 0, 0))) {
            earliest.values().forEach(change -> skipped.add(skipped(change, range.first(), range.last())));
        }
        return skipped;
    }

    private PendingChange<Lacking> skipped(PendingChange<Lacking> neighbor, Revision first, Revision last) {
        return new PendingChange<>(
                new Lacking(EntryId.ROOT, null, null, null),
                ChangeKind.SKIPPED,
                neighbor.place(),
                new Span(Optional.empty(), Completion.inLog(first), Completion.inLog(last), nowNanos, nowNanos, false),
                Pace.USUAL,
                Optional.empty());
    }
}
