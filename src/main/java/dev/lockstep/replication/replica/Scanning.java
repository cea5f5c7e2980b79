package dev.lockstep.replication.replica;

import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.replica.outbound.ProposalGate;
import dev.lockstep.replication.replica.recovery.FirstTurn;
import dev.lockstep.replication.replica.recovery.Recovery;
import dev.lockstep.replication.scan.Hints;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.Subtree;

/// Backpressure on the scan: [Scans] compares only as many paths as the stages after it can take, and as fit into
/// memory. Owned by the control loop.
///
/// Some changes wait for the end of the scan, so pausing it does not always help. If nothing can be proposed, the plan
/// learns that the observation [is overfull][Observation#isOverfull]. If that does not help either, the scan
/// continues.
final class Scanning implements TurnTaker {
    /// One plan can prepare the next, but commits of other nodes keep plans coming, too.
    private static final int PLANS_AWAITED_MAX = 4;

    private final Hints hints;
    private final Scans scans;
    private final Observation observation;
    private final Backlog backlog;
    private final OpenProposals proposals;
    private final ProposalGate gate;
    private final FirstTurn first;
    private final Recovery recovery;
    private final int changesMax;
    /// The scan pauses beyond so many changes.
    private int limit;
    /// The number of plans when the last progress was made.
    private long plansBefore;

    Scanning(
            Hints hints,
            FolderTrees trees,
            Scans scans,
            OpenProposals proposals,
            ProposalGate gate,
            FirstTurn first,
            Recovery recovery) {
        this.hints = hints;
        this.scans = scans;
        this.observation = trees.observation();
        this.backlog = trees.backlog();
        this.proposals = proposals;
        this.gate = gate;
        this.first = first;
        this.recovery = recovery;
        this.changesMax = observation.bounds().changesMax();
        this.limit = changesMax;
    }

    Hints hints() {
        return hints;
    }

    @Override
    public void step(long nowNanos) {
        adjustLimit();
        backlog.planIf(scans.step(capacity()));
    }

    @Override
    public long restNanos(long nowNanos) {
        return isStalled() ? 0 : scans.restNanos(capacity());
    }

    private void adjustLimit() {
        int changes = observation.items();
        if (changes <= changesMax) {
            limit = changesMax;
            observation.setOverfull(observation.isOverfull() && changes > changesMax / 2);
        }
        if (changes <= limit || proposals.pending() > 0) {
            plansBefore = backlog.plans();
        } else if (isStalled() && observation.isOverfull()) {
            limit = changes + changesMax / 4;
        } else if (isStalled()) {
            observation.setOverfull(true);
            backlog.planIf(true);
            plansBefore = backlog.plans();
        }
    }

    /// Whether the scan is paused although the changes will not become fewer.
    private boolean isStalled() {
        boolean isPlanAwaited =
                recovery.isDone() && backlog.isPlanDue() && backlog.plans() - plansBefore < PLANS_AWAITED_MAX;
        return observation.items() > limit && first.isCaughtUp() && proposals.pending() == 0 && !isPlanAwaited;
    }

    private Scans.Capacity capacity() {
        if (proposals.isFull() || observation.items() > limit) {
            boolean isOverfull = proposals.isOverfull() || observation.items() > limit + changesMax;
            return isOverfull ? Scans.Capacity.NONE : Scans.Capacity.SCARCE;
        }
        return gate.isCrowded() ? Scans.Capacity.CROWDED : Scans.Capacity.PLENTY;
    }

    /// Makes every path of the subtree due that had an event.
    ///
    /// @param rescan also scan the whole folder
    void hurry(Subtree subtree, boolean rescan) {
        if (rescan) {
            scans.folder();
        }
        scans.allNow(subtree);
    }
}
