package dev.lockstep.replication.replica;

import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.inbound.CommitIntake;
import dev.lockstep.replication.replica.inbound.Steps;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.replica.outbound.ProposalGate;
import dev.lockstep.replication.replica.outbound.ProposingRuns;
import dev.lockstep.replication.replica.recovery.Recovery;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.Optional;
import java.util.function.LongSupplier;

/// Asks [Reconciler] for a reconciliation plan, which is a list of steps that bring the folder and the catalog into
/// agreement. [Steps] runs the steps that change the folder, and [ProposalGate] receives the changes to propose.
/// [ProposingRuns] takes the plain local changes before each plan. Only the control loop uses this class.
final class Planning implements TurnTaker {
    /// The longest pause between two plans in favor of a directory walk.
    private static final long WALK_NANOS_MAX = 500_000_000;

    /// The longest time for which bulk work flows in runs without a plan.
    private static final long RUNS_NANOS_MAX = 1_000_000_000;

    private final FolderTrees trees;
    private final Observation observation;
    private final Backlog backlog;
    private final CommitIntake intake;
    private final Recovery recovery;
    private final OpenProposals proposals;
    private final Steps steps;
    private final ProposalGate gate;
    private final Optional<ProposingRuns> runs;
    private final LongSupplier clock;
    private long nextNanos;
    private long plannedNanos;

    /// Whether the plan that is due waits, because runs are proposing bulk work.
    private boolean isLeftToRuns;
    /// Whether reconciliation is due but cannot run yet, for example because a commit is still in the control
    /// loop's task queue.
    private boolean isHeldUp;

    /// Whether the last plan has only matched new files with the files that they have replaced.
    private boolean hasMatchedFiles;

    /// Whether the last plan has left the rest of a large deletion to runs.
    private boolean hasSkippedDeletions;

    /// The parts that a plan takes its changes from, and passes its steps to.
    record Parts(Scans scans, CommitIntake intake, OpenProposals proposals, ProposalGate gate, Steps steps) {}

    /// @param hasRuns false if no change counts as plain
    Planning(FolderTrees trees, Parts parts, Recovery recovery, boolean hasRuns, LongSupplier clock) {
        this.trees = trees;
        this.gate = parts.gate();
        this.clock = clock;
        this.observation = trees.observation();
        this.backlog = trees.backlog();
        this.intake = parts.intake();
        this.recovery = recovery;
        this.proposals = parts.proposals();
        this.steps = parts.steps();
        this.runs = hasRuns
                ? Optional.of(new ProposingRuns(trees, parts.scans(), gate, proposals, this::folder, steps::rebase))
                : Optional.empty();
        this.nextNanos = clock.getAsLong();
        this.plannedNanos = nextNanos;
    }

    @Override
    public void step(long nowNanos) {
        backlog.requestPlanIf(mayResumeMissing());
        backlog.requestPlanIf(hasSkippedDeletions && deletingNanos(nowNanos) == 0);
        isLeftToRuns = (backlog.isPlanDue() || deletingNanos(nowNanos) > 0) && proposeRuns();
        if (isLeftToRuns) {
            intake.admitMore();
            return;
        }
        long begunNanos = clock.getAsLong();
        isHeldUp =
                backlog.isPlanDue() && begunNanos - nextNanos >= 0 && !(prepareRepair(begunNanos) && plan(begunNanos));
        if (hasMatchedFiles) {
            // Propose the edits at once. The next scan may find more replaced files, which would postpone them again.
            nextNanos = begunNanos;
            isHeldUp = !(prepareRepair(begunNanos) && plan(clock.getAsLong()));
            hasMatchedFiles = false;
        }
    }

    /// Proposes the plain changes, and returns whether the plan can wait.
    private boolean proposeRuns() {
        long nowNanos = clock.getAsLong();
        return recovery.isDone()
                && backlog.isComplete()
                && runs.isPresent()
                && runs.get().advance(nowNanos)
                && nowNanos - plannedNanos < RUNS_NANOS_MAX
                && !backlog.incoming().isAnyCommitted();
    }

    @Override
    public long restNanos(long nowNanos) {
        if (isLeftToRuns) {
            return Math.max(0, plannedNanos + RUNS_NANOS_MAX - clock.getAsLong());
        }
        if (isHeldUp) {
            return NEVER;
        }
        if (backlog.isPlanDue()) {
            return Math.max(0, nextNanos - clock.getAsLong());
        }
        return hasSkippedDeletions ? deletingNanos(nowNanos) : NEVER;
    }

    /// Marks the files that a power loss has damaged, so that reconciliation replaces them. Marking has to wait
    /// until the control loop has received all applied commits and the folder is completely scanned. If the changed
    /// files do not fit into memory, they are marked in batches.
    ///
    /// @return whether reconciliation may run now
    private boolean prepareRepair(long nowNanos) {
        if (recovery.isDone()) {
            return true;
        }
        intake.admitAll();
        return trees.catalog().appliedIndex() <= backlog.handledIndex()
                && backlog.isComplete()
                && (observation.isComplete() || observation.areNamesDue())
                && !proposals.isAnyEarlier()
                && recovery.markDamaged(observation.isComplete(), nowNanos);
    }

    /// Computes a reconciliation plan and runs its steps.
    ///
    /// @return false if nothing was done, because the catalog has a commit that the control loop has not received
    ///     yet
    private boolean plan(long begunNanos) {
        Reconciler.Plan plan =
                trees.catalog().walk(view -> view.appliedIndex() > backlog.handledIndex() ? null : plan(view));
        if (plan == null) {
            backlog.postponePlan();
            return false;
        }

        // Pause for as long as planning took, so that planning uses at most half of the time. If this plan was
        // slow to compute, the next plan will be slow too.
        nextNanos = 2 * clock.getAsLong() - begunNanos;
        plannedNanos = begunNanos;
        backlog.planned(plan.left());
        hasMatchedFiles = !plan.steps().isEmpty()
                && plan.steps().getFirst() instanceof Step.Rebase(IndexRecord record, Inode instead)
                && !instead.equals(record.inode())
                && !record.content().isDirectory();
        run(plan);
        if (!observation.areRenamesKnown() && gate.wastedNanos() > 0) {
            // Leave most of the time to the directory walk that the changes are waiting for.
            nextNanos = clock.getAsLong() + Math.min(3 * gate.wastedNanos(), WALK_NANOS_MAX);
        }
        backlog.requestPlanIf(mayResumeMissing());
        return true;
    }

    private Reconciler.Plan plan(Catalog.View view) {
        hasSkippedDeletions = deletingNanos(clock.getAsLong()) > 0;
        backlog.prepare(!proposals.isFull() && !hasSkippedDeletions, steps.isBehind() || steps.isAwaitingDownloads());
        ProposalGate.Preselection selected = gate.select();
        return Reconciler.plan(
                view,
                backlog.takeCommitted(),
                folder(),
                backlog.next(selected.held(), selected.due(), hasSkippedDeletions));
    }

    /// Returns whether a plan follows as soon as the runs of a large deletion stop.
    boolean hasSkippedDeletions() {
        return hasSkippedDeletions;
    }

    private boolean mayResumeMissing() {
        return backlog.hasMissed() && !proposals.isFull() && !hasSkippedDeletions;
    }

    private long deletingNanos(long nowNanos) {
        return runs.map(one -> one.deletingNanos(nowNanos)).orElse(0L);
    }

    Reconciler.Folder folder() {
        return new Reconciler.Folder(
                trees.index(),
                observation,
                proposals.files(),
                trees.disk().rules().generated(),
                steps,
                gate.kinds(),
                trees.linkTargets().folder());
    }

    private void run(Reconciler.Plan plan) {
        long doneBefore = steps.done();
        // The folder must not be changed while it may have damaged files that were not read yet.
        boolean isFollowed = steps.run(recovery.isDone() || observation.isComplete() ? plan : plan.withoutWrites());
        gate.propose(plan, isFollowed);
        backlog.requestPlanIf(isFollowed || (plan.isAwaiting() && steps.done() > doneBefore));
        steps.endPlan();
        if (steps.isAwaitingDownloads()) {
            intake.admitAll();
        } else if (!steps.isBehind() || backlog.queue().size() > 0) {
            intake.admitMore();
        }
    }
}
