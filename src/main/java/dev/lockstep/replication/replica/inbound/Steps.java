package dev.lockstep.replication.replica.inbound;

import dev.lockstep.base.failure.ErrorCode;
import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.disk.index.Cursor;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.owners.Owners;
import dev.lockstep.replication.kind.StepResult;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderPass;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.AgreedPaths;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.RetryKey;
import dev.lockstep.replication.replica.core.StepRetries;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Runs the steps of a reconciliation plan that change the folder or the folder index. Also requests a new plan
/// when failed steps are due for a retry. Only the control loop uses this class.
public final class Steps implements TurnTaker, Reconciler.Placement {
    /// One plan writes at most this fraction of the entries that the backlog keeps in memory.
    private static final int PLANS_PER_WINDOW = 6;
    /// On a slow disk or a busy machine, a plan also stops writing after this time.
    private static final long WRITING_NANOS_MAX = 300_000_000L;
    /// The time limit applies only after this many writes, so that a plan is always worth its cost.
    private static final int WRITES_MIN = 64;

    private final FolderIndex index;
    private final Observation observation;
    private final Owners owners;
    private final Backlog backlog;
    private final AgreedPaths agreed;
    private final Placer placer;
    private final PlacingOrder order;
    private final StepRetries retries;

    private final NeededContents needed;
    private final Fetches fetches;
    private final StepOutcomes outcomes;

    private long replacedDirectories;
    private long restNanos;
    private boolean isBehind;

    public Steps(FolderTrees trees, Placer placer, PlacingOrder order, NeededContents needed) {
        this.index = trees.index();
        this.observation = trees.observation();
        this.owners = trees.disk().owners();
        this.backlog = trees.backlog();
        this.agreed = trees.agreed();
        this.placer = placer;
        this.order = order;

        this.retries = needed.retries();
        this.needed = needed;
        this.fetches = needed.fetches();
        this.outcomes = placer.outcomes();
    }

    /// Requests a reconciliation plan if a step that failed or was held back is due for a retry, or if
    /// downloaded files are waiting to be written to the folder.
    @Override
    public void step(long nowNanos) {
        restNanos = Math.min(retries.restNanos(), order.restNanos());
        backlog.requestPlanIf(restNanos == 0 || fetches.isWaitingForPlan());
    }

    @Override
    public long restNanos(long nowNanos) {
        return restNanos == 0 ? NEVER : restNanos;
    }

    /// Runs the steps of a reconciliation plan, except the steps that propose changes.
    ///
    /// @return whether another plan may find more steps
    public boolean run(Reconciler.Plan plan) {
        retries.beginPlan();
        isBehind = false;
        Placing placing = new Placing(order.pass(plan));
        placer.announce(plan.steps().stream()
                .filter(step -> step instanceof Step.SetAttributes && !retries.isWaiting(RetryKey.of(step)))
                .toList());
        for (Step step : plan.steps()) {
            for (Deque<Step> open = new ArrayDeque<>(List.of(step)); !open.isEmpty(); ) {
                placing.add(open.getFirst());
                addChildren(open.removeFirst(), plan, open);
            }
        }
        boolean isAny = placing.run();
        placer.end();
        plan.steps().forEach(step -> settle(step, plan));
        // Directories come first, even if they have not fitted into the window.
        plan.withoutParent().keySet().forEach(backlog::loadDirectory);
        index.write();
        return isAny || isBehind;
    }

    /// If the step has created a directory, adds the steps that fill it, so that one plan creates a whole tree.
    private void addChildren(Step step, Reconciler.Plan plan, Deque<Step> open) {
        if (step instanceof Step.Create(Entry entry, DiskName to)
                && plan.withoutParent().containsKey(entry.id())) {
            IndexRecord made = index.main(entry.id());
            for (Entry child : plan.withoutParent().getOrDefault(entry.id(), List.of())) {
                if (made != null && made.diskName().equals(to)) {
                    open.add(new Step.Create(child, new DiskName(made.inode(), child.name())));
                }
            }
        }
    }

    private void settle(Step step, Reconciler.Plan plan) {
        if (step instanceof Step.Replace(Item _, Entry by, boolean _)) {
            backlog.settle(by.id(), by, step);
        } else if (step instanceof Step.SetAttributes(Item item, var _)) {
            Optional.ofNullable(index.record(item.inode()))
                    .flatMap(record -> plan.entries().getOrDefault(record.id(), Optional.empty()))
                    .ifPresent(entry -> backlog.settle(entry.id(), entry, step));
        }
    }

    /// Returns whether enough downloads are queued to keep the link busy.
    public boolean isAwaitingDownloads() {
        return fetches.batched() >= 2 * observation.bounds().sliceMax();
    }

    /// Returns whether the last plan had more files to write than one turn of the control loop may take.
    public boolean isBehind() {
        return isBehind;
    }

    /// Runs the steps of one reconciliation plan in the order that the ordering rules require.
    private final class Placing {
        private final PlacingOrder.Pass pass;

        /// The removals, each directory after its files. They run after all other steps. Only removals in ordered
        /// directories run earlier, in commit order.
        private final List<Step.Remove> removals = new ArrayList<>();

        private final Set<DiskName> usedNames = new HashSet<>();
        private final Set<Inode> kept = new HashSet<>();
        private final Set<Inode> removed = new HashSet<>();
        /// Whether a step has run that may enable others.
        private boolean isAny;
        private int writes;
        private boolean isExhausted;
        /// Saves beside bulk work may use as much again.
        private boolean isExhaustedForSaves;

        private Placing(PlacingOrder.Pass pass) {
            this.pass = pass;
        }

        private void add(Step step) {
            if (step instanceof Step.OnItem one) {
                usedNames.add(one.item().diskName());
            }
            if (step instanceof Step.Remove removal) {
                boolean _ = pass.add(step);
                removals.add(removal);
            } else if (!(step instanceof Step.Create || step instanceof Step.OnItem) || !pass.add(step)) {
                runUnordered(step);
            }
        }

        /// Returns whether the step has to wait for the next plan. A step whose name was freed by this plan never
        /// waits, because the name would be missing in the meantime.
        private boolean isLeftForNextPlan(Step step) {
            boolean isLeft = isExhausted
                    && (step instanceof Step.Replace
                            || (step instanceof Step.Create create && !usedNames.contains(create.to())));
            if (isLeft) {
                isBehind = true;
                retries.hold(RetryKey.of(step));
            }
            return isLeft;
        }

        private void countWrite() {
            writes++;
            isExhausted = hasUsed(1);
            isExhaustedForSaves = hasUsed(2);
        }

        private boolean hasUsed(int plans) {
            return writes * PLANS_PER_WINDOW >= plans * backlog.windowMax()
                    || (writes >= plans * WRITES_MIN && pass.elapsedNanos() > plans * WRITING_NANOS_MAX);
        }

        private void runUnordered(Step step) {
            boolean isDone = !isLeftForNextPlan(step) && Steps.this.run(step);
            if (isDone && step instanceof Step.Create) {
                countWrite();
            }
            isAny |= isDone;
        }

        private boolean run() {
            for (OrderPass.Turn<RemoteChange.Lacking> turn : pass.sort(needed::lackOfContent)) {
                PendingChange<RemoteChange.Lacking> change = turn.change();
                Step step = change.subject().step();
                if (!pass.admit(turn)) {
                    hold(change);
                } else if (step != null
                        && !(step instanceof Step.Remove && change.ordered().isEmpty())) {
                    attempt(step, change).ifPresent(reason -> pass.failed(turn, reason));
                }
            }
            placer.reveal();
            remove();
            return pass.end(!isAny && !isBehind) || isAny;
        }

        private void hold(PendingChange<RemoteChange.Lacking> change) {
            Step step = change.subject().step();
            if (step == null || change.has(HoldReason.FETCHING) || change.has(HoldReason.NO_SPACE)) {
                return;
            }
            retries.hold(RetryKey.of(change.subject().id()));
            Entry entry = NeededContents.placedEntry(step);
            if (step instanceof Step.Remove(Item item)) {
                kept.add(item.inode());
            } else if (entry != null && mayWaitInQueue(step, change) && !needed.wasRequested(entry)) {
                backlog.queue().putBack(entry, change);
            } else if (entry != null
                    && !needed.wasRequested(entry)
                    && !(step instanceof Step.Replace replace && replace.isGrown())) {
                needed.prefetch(entry, diskName(step));
            }
        }

        private boolean mayWaitInQueue(Step step, PendingChange<RemoteChange.Lacking> change) {
            return isAwaitingDownloads()
                    && step instanceof Step.Create create
                    && change.kind() == ChangeKind.NEW_FILE
                    && change.ordered().isEmpty()
                    && change.pace() != PendingChange.Pace.SLOW
                    && backlog.isComplete()
                    && !backlog.queue().isSave(change.subject().id())
                    && !usedNames.contains(create.to())
                    && needed.isLacking(create.entry());
        }

        /// Tries to run a reconciliation step.
        ///
        /// @return the reason why the entry is still pending. Empty if the entry is complete, or if no other
        ///     change has to wait for the entry
        private Optional<HoldReason> attempt(Step step, PendingChange<RemoteChange.Lacking> change) {
            RetryKey key = RetryKey.of(step);
            Entry entry = NeededContents.placedEntry(step);
            if (step instanceof Step.Remove(Item item)) {
                removed.add(item.inode());
            }
            if (entry != null && mayWaitInQueue(step, change) && !retries.isWaiting(key)) {
                backlog.queue().putBack(entry, change);
                return Optional.of(HoldReason.NEXT_PLAN);
            }
            if ((entry != null && change.ordered().isEmpty() && needed.fetchAtOnce(step, entry)) || !isDue(step)) {
                boolean wasChanged = backlog.incoming()
                        .held(change.subject().id())
                        .filter(one -> one.hold().reason() == HoldReason.LOCAL_CHANGE)
                        .isPresent();
                return pendingFor(
                        step,
                        wasChanged && !retries.isExplained(key) ? HoldReason.LOCAL_CHANGE : retries.obstacle(key));
            }
            if ((change.pace() != PendingChange.Pace.BESIDE_BULK_COPY || isExhaustedForSaves)
                    && isLeftForNextPlan(step)) {
                return Optional.of(HoldReason.NEXT_PLAN);
            }
            StepResult result = execute(step, change.ordered().isPresent());
            if (result instanceof StepResult.Done) {
                countWrite();
            }
            if (result instanceof StepResult.Missing missing
                    && backlog.queue().isSave(change.subject().id())) {
                fetches.hurry(missing.content());
            }
            return switch (result) {
                case StepResult.Done() ->
                    pass.needsAnotherStep(change.subject()) ? Optional.of(HoldReason.NOT_PLANNED) : Optional.empty();
                case StepResult.Changed _ when !retries.isExplained(key) -> pendingFor(step, HoldReason.LOCAL_CHANGE);
                case StepResult.Changed _,
                        StepResult.Missing _,
                        StepResult.Busy _,
                        StepResult.Pending _,
                        StepResult.Refused _ -> pendingFor(step, retries.obstacle(key));
            };
        }

        /// Returns `reason` unless the reconciliation step removes a directory. For such a step the result is
        /// empty, because no other change waits for the removal of a directory.
        private static Optional<HoldReason> pendingFor(Step step, HoldReason reason) {
            return step instanceof Step.Remove(Item item) && item.content().isDirectory()
                    ? Optional.empty()
                    : Optional.of(reason);
        }

        /// In an ordered directory, each file is renamed into the folder before the next step is tried.
        private StepResult execute(Step step, boolean isOrdered) {
            Placer.Placed placed = isOrdered ? placer.place(step) : placer.placeInBatch(step);
            isAny |= placed.isEnabling();
            return placed.result();
        }

        /// Runs as many removals as one plan may take. A file whose deletion is held back keeps its directories.
        private void remove() {
            int done = 0;
            for (Step.Remove step : removals) {
                if (kept.contains(step.item().inode())) {
                    kept.add(step.item().diskName().directory());
                } else if (done * PLANS_PER_WINDOW >= backlog.windowMax()) {
                    isBehind = true;
                    retries.hold(RetryKey.of(step));
                } else if (!removed.contains(step.item().inode()) && Steps.this.run(step)) {
                    isAny = true;
                    done++;
                }
            }
        }
    }

    /// Runs one step outside a plan. The caller has to write the folder index.
    public void rebase(Step.Rebase step) {
        boolean _ = rebase(step.record(), step.instead());
    }

    private boolean run(Step step) {
        return switch (step) {
            case Step.Create _, Step.OnItem _ ->
                isDue(step) && placer.place(step).isEnabling();
            case Step.Rebase(IndexRecord record, Inode instead) -> rebase(record, instead);
            case Step.Forget(Inode inode) -> {
                IndexRecord record = index.record(inode);
                if (record == null || record.content().isDirectory()) {
                    backlog.changedBelow(inode, below -> backlog.outgoing().changed(below.inode()));
                }
                observation.removeRecord(inode);
                if (observation.item(inode) != null) {
                    observation.addSurvivor(inode);
                }
                retries.forget(RetryKey.of(inode));
                backlog.outgoing().changed(inode);
                yield true;
            }
            case Step.Propose _ -> false;
        };
    }

    private boolean rebase(IndexRecord record, Inode instead) {
        Item now = observation.item(record.inode());
        if (instead.equals(record.inode()) && now != null && !now.diskName().equals(record.diskName())) {
            // The file's new name is not committed yet, and another file may already have its old name.
            index.putMissing(record);
        } else if (instead.equals(record.inode())) {
            index.put(record);
        } else {
            // A new directory has replaced the old directory, and inherits the index records of the old
            // children. Mark those children as missing if they are not on disk.
            if (record.content().isDirectory()) {
                missBelow(instead);
                replacedDirectories++;
                // The new files in the directory may have become edits.
                backlog.outgoing().park(Map.of());
            }
            boolean wasNew = index.record(record.inode()) == null;
            index.replace(instead, record);
            if (now != null && wasNew) {
                compareOwners(now, record);
            }
            observation.refresh(instead);
            backlog.outgoing().changed(instead);
        }
        observation.refresh(record.inode());
        backlog.outgoing().changed(record.inode());
        return true;
    }

    /// The scan had no record for an entry in a replaced directory, as after the folder was copied to another disk.
    /// It has therefore taken the local owner for the replicated one, although that may be a substitute.
    private void compareOwners(Item item, IndexRecord replaced) {
        Attributes attributes = owners.attributesOf(item.stamp(), replaced.attributes(), replaced.stamp());
        if (!attributes.equals(item.attributes())) {
            observation.see(item.with(attributes));
        }
    }

    private void missBelow(Inode directory) {
        Cursor<IndexRecord> children = index.children(directory);
        for (int count = 1; children.hasNext(); count++) {
            Inode child = children.next().inode();
            if (observation.item(child) == null) {
                observation.miss(child);
            }
            if (count % backlog.windowMax() == 0) {
                backlog.postponeMissing();
            }
        }
    }

    private static DiskName diskName(Step step) {
        return step instanceof Step.Create one
                ? one.to()
                : ((Step.OnItem) step).item().diskName();
    }

    private boolean isDue(Step step) {
        RetryKey key = RetryKey.of(step);
        return retries.mayTry(key) && !needed.holdForContent(step, key);
    }

    @Override
    public boolean isFailing(EntryId id) {
        return retries.isFailing(RetryKey.of(id));
    }

    @Override
    public boolean isInOrderedDirectory(Entry entry) {
        return agreed.of(entry).flatMap(agreed::orderedAbove).isPresent();
    }

    /// Returns whether the entry is waiting for a program to close its file.
    @Override
    public boolean isOpen(EntryId id) {
        return retries.isExplained(RetryKey.of(id), ErrorCode.FILE_OPEN);
    }

    /// Starts downloading the files that the last reconciliation plan needed, and discards state that is no
    /// longer required.
    public void endPlan() {
        outcomes.endPlan();
        fetches.start(backlog.handledIndex(), isBehind);
        // While the download queue is full, steps are skipped although they are still needed. Keep their retry
        // state.
        backlog.requestPlanIf(!fetches.isFull() && retries.dropUntried());
        observation.dropCommittedSurvivors();
    }

    /// Returns how many times a deleted directory was replaced by a new directory that took over its index
    /// record. Each replacement can reveal more missing files. `lockstep sync` therefore checks this counter
    /// while it waits.
    public long replacedDirectories() {
        return replacedDirectories;
    }

    public boolean isFetching() {
        return !fetches.isEmpty();
    }

    boolean isFetchingFull() {
        return fetches.isFull();
    }

    Placer placer() {
        return placer;
    }

    NeededContents needed() {
        return needed;
    }

    PlacingOrder order() {
        return order;
    }

    /// Forgets the failed attempts to write an entry to the folder. Call this when the entry is moved to the
    /// on-disk part of the backlog.
    void forget(EntryId id) {
        RetryKey.all(id, index).forEach(retries::forget);
    }

    public long done() {
        return outcomes.done();
    }
}
