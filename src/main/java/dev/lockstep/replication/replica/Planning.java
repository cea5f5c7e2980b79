package dev.lockstep.replication.replica;

import dev.lockstep.base.model.naming.LinkTargets;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.reconcile.Reconciler;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.inbound.CommitIntake;
import dev.lockstep.replication.replica.inbound.Steps;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.replica.outbound.ProposalGate;
import dev.lockstep.replication.replica.recovery.Recovery;
import dev.lockstep.replication.scan.observed.FolderRules;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.Set;
import java.util.function.LongSupplier;

/// Has [Reconciler] make a plan for the backlog. [Steps] then runs the steps that change the folder, and
/// [ProposalGate] receives the changes to propose. Only the control loop uses this class.
final class Planning implements TurnTaker {
    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final FolderRules rules;
    private final LinkTargets targets;
    private final Backlog backlog;
    private final CommitIntake intake;
    private final Recovery recovery;
    private final OpenProposals proposals;
    private final Steps steps;
    private final ProposalGate gate;
    private final LongSupplier clock;
    private long nextNanos;
    /// Whether a plan was due, but has to wait for a task, such as a commit that has not reached the loop yet.
    private boolean isHeldUp;

    Planning(
            FolderTrees trees,
            CommitIntake intake,
            Recovery recovery,
            OpenProposals proposals,
            ProposalGate gate,
            Steps steps,
            LongSupplier clock) {
        this.gate = gate;
        this.catalog = trees.catalog();
        this.index = trees.index();
        this.targets = trees.linkTargets();
        this.clock = clock;
        this.observation = trees.observation();
        this.rules = trees.disk().rules();
        this.backlog = trees.backlog();
        this.intake = intake;
        this.recovery = recovery;
        this.proposals = proposals;
        this.steps = steps;
        this.nextNanos = clock.getAsLong();
    }

    @Override
    public void step(long nowNanos) {
        long begunNanos = clock.getAsLong();
        backlog.planIf((backlog.hasMissed() && !proposals.isFull())
                || backlog.deleted().restNanos(begunNanos) == 0);
        isHeldUp =
                backlog.isPlanDue() && begunNanos - nextNanos >= 0 && !(prepareRepair(begunNanos) && plan(begunNanos));
    }

    @Override
    public long restNanos(long nowNanos) {
        if (isHeldUp) {
            return NEVER;
        }
        return backlog.isPlanDue()
                ? Math.max(0, nextNanos - clock.getAsLong())
                : backlog.deleted().restNanos(clock.getAsLong());
    }

    /// After a power loss, has the damaged files marked before each plan. That requires the control loop to have
    /// all applied commits, and the folder to be scanned completely.
    ///
    /// @return whether a plan may be made now
    private boolean prepareRepair(long nowNanos) {
        if (recovery.isDone()) {
            return true;
        }
        intake.admitAll();
        return catalog.appliedIndex() <= backlog.handledIndex()
                && backlog.isComplete()
                && observation.isComplete()
                && !proposals.isAnyEarlier()
                && recovery.markDamaged(nowNanos);
    }

    /// Makes a plan and runs it.
    ///
    /// @return false if no plan was made, because the catalog has a commit that the loop has not received yet
    private boolean plan(long begunNanos) {
        Reconciler.Plan plan = catalog.walk(view -> view.appliedIndex() > backlog.handledIndex() ? null : plan(view));
        if (plan == null) {
            return false;
        }

        // Spend at most half of the time on planning: even after a small change, a slow plan is slow again.
        nextNanos = 2 * clock.getAsLong() - begunNanos;
        backlog.planned(plan.left(), steps::isPaused);
        run(plan);
        // A file with a pending proposal returns to the backlog when that proposal is decided.
        backlog.dirty().files().removeIf(this::isWaiting);
        backlog.planIf(backlog.hasMissed() && !proposals.isFull());
        return true;
    }

    private Reconciler.Plan plan(Catalog.View view) {
        backlog.prepare(!proposals.isFull());
        Set<Inode> held = gate.select();
        Reconciler.Folder here = new Reconciler.Folder(
                index, observation, proposals.files(), rules.generated(), steps::isOpen, targets.folder());
        return Reconciler.plan(view, backlog.takeCommitted(), here, backlog.next(held, steps::isPaused));
    }

    private void run(Reconciler.Plan plan) {
        long doneBefore = steps.done();
        boolean isFollowed = steps.run(plan, backlog.dirty());
        gate.propose(plan, isFollowed);
        backlog.planIf(isFollowed || (plan.isAwaiting() && steps.done() > doneBefore));
        steps.endPlan();
        intake.admitAll();
    }

    /// Returns whether the file, or the directory that it is in now, has a pending proposal.
    private boolean isWaiting(Inode inode) {
        ProposedFiles proposed = proposals.files();
        Item item = proposed.isEmpty() ? null : observation.item(inode);
        return proposed.contains(inode)
                || (item != null && proposed.contains(item.diskName().directory()));
    }
}
