package dev.lockstep.replication.replica.inbound;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.replication.reconcile.PlainChanges;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.IncomingChanges;
import dev.lockstep.replication.replica.core.PlacingQueue;
import dev.lockstep.replication.replica.core.PlacingQueue.QueuedChange;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.TurnTaker;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Places the plain changes at the head of the [PlacingQueue] without a plan, in log order. A *run* is a series of such
/// changes in one directory, and a single save is a run of one. Only the control loop uses this class.
///
/// Plans take over in three cases. They get the next slice if the head is not plain or has to wait for an earlier
/// change. They get a change whose step has failed. And they see every earlier change that is not queued before the
/// queue moves past it.
public final class PlacingRuns implements TurnTaker {
    /// On a slow disk, a slice ends early after this time.
    private static final long SLICE_NANOS_MAX = 100_000_000;

    private final FolderTrees trees;
    private final Backlog backlog;
    private final PlacingQueue queue;
    private final Supplier<Reconciler.Folder> folder;
    private final Steps steps;
    private final Placer placer;
    private final CommitIntake intake;
    private final BooleanSupplier isAllowed;
    private final LongSupplier clock;
    private boolean isProgressing;

    private record PlainChange(QueuedChange change, Step step) {}

    /// @param isAllowed if it returns false, no change counts as plain
    public PlacingRuns(
            FolderTrees trees,
            Supplier<Reconciler.Folder> folder,
            Steps steps,
            CommitIntake intake,
            BooleanSupplier isAllowed,
            LongSupplier clock) {
        this.trees = trees;
        this.backlog = trees.backlog();
        this.queue = backlog.queue();
        this.folder = folder;
        this.steps = steps;
        this.placer = steps.placer();
        this.intake = intake;
        this.isAllowed = isAllowed;
        this.clock = clock;
    }

    @Override
    public void step(long nowNanos) {
        queue.setStalled(false);
        isProgressing = queue.size() > 0 && advance();
        if (isProgressing) {
            backlog.placedRuns();
        }
        // A postponed plan needs a moment in which no further commit is applied.
        if (!backlog.isPlanDue() || (isProgressing && !backlog.isPlanPostponed())) {
            intake.admitMore();
        }
    }

    @Override
    public long restNanos(long nowNanos) {
        return isProgressing && queue.size() > 0 ? 0 : NEVER;
    }

    /// Places the next slice, or requests the plan that has to come first. Returns whether any step was tried.
    private boolean advance() {
        IncomingChanges.Unqueued others = backlog.incoming().unqueued();
        if (isAllowed.getAsBoolean() && backlog.isComplete() && !others.isCatchingUp() && !steps.isBehind()) {
            List<QueuedChange> slice = queue.slice(others.comparedIndex());
            if (slice.isEmpty()) {
                backlog.requestPlan();
                return false;
            }
            if (place(slice, others.held())) {
                return true;
            }
        }
        queue.setStalled(true);
        backlog.requestPlanIf(!steps.isAwaitingDownloads());
        return false;
    }

    private boolean place(List<QueuedChange> slice, List<RemoteChange.Held> held) {
        long begunNanos = clock.getAsLong();
        int queued = queue.size();
        PlainChanges plain = new PlainChanges(folder.get());
        HeldPredecessors earlier = new HeldPredecessors(backlog.incoming(), held, slice, begunNanos);
        // A commit may discard what is known about ordered directories, so all paths are checked at once.
        List<QueuedChange> rest = slice.stream()
                .takeWhile(change -> !isInOrderedDirectory(change))
                .toList();
        while (!rest.isEmpty()) {
            List<QueuedChange> candidates = rest;
            List<PlainChange> run = trees.catalog().read(view -> firstRun(candidates, view, plain, earlier));
            rest = !run.isEmpty() && place(run, begunNanos + SLICE_NANOS_MAX)
                    ? rest.subList(run.size(), rest.size())
                    : List.of();
        }
        placer.end();
        trees.index().write();
        return queue.size() < queued;
    }

    private boolean isInOrderedDirectory(QueuedChange change) {
        return trees.agreed().orderedAbove(change.path()).isPresent();
    }

    /// Returns the run with which the changes begin. Its steps do not depend on each other. Changes of attributes
    /// never do, so a run of them may span directories.
    private List<PlainChange> firstRun(
            List<QueuedChange> changes, Catalog.View catalog, PlainChanges plain, HeldPredecessors earlier) {
        List<PlainChange> run = new ArrayList<>();
        boolean isOnlyAttributes = true;
        for (QueuedChange change : changes) {
            boolean isElsewhere =
                    !change.path().parent().equals(changes.getFirst().path().parent());
            boolean isInRun = (!isElsewhere || isOnlyAttributes)
                    && backlog.incoming().is(change.id(), RemoteChange.Suspended.QUEUED);
            Optional<Step> step = isInRun ? plain.stepFor(catalog, change.id(), change.entry()) : Optional.empty();
            isOnlyAttributes &= step.orElse(null) instanceof Step.SetAttributes;
            if (step.isEmpty() || (isElsewhere && !isOnlyAttributes) || !earlier.allow(change, step.get())) {
                break;
            }
            run.add(new PlainChange(change, step.get()));
        }
        return run;
    }

    /// Returns whether the next run may follow.
    private boolean place(List<PlainChange> run, long untilNanos) {
        placer.announce(run.stream().map(PlainChange::step).toList());
        for (PlainChange one : run) {
            boolean _ = queue.release(one.change().id());
            Placer.Placed placed = placer.placeInRun(one.step()).orElse(null);
            if (placed == null) {
                return false;
            }
            if (placed.isEnabling()) {
                backlog.settle(one.change().id(), one.change().entry(), one.step());
            }
            // The intents of the remaining changes of attributes are recorded already.
            if (!placed.isDone()
                    || (clock.getAsLong() - untilNanos > 0 && one.change().hasNewContent())) {
                return false;
            }
        }
        return clock.getAsLong() - untilNanos <= 0;
    }
}
