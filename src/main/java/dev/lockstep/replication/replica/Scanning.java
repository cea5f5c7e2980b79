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

/// Applies backpressure to the scan: [Scans] may compare only as many paths as the later stages can accept, and
/// as fit into memory. Only the control loop uses this class.
///
/// Pausing the scan does not always reduce the number of changes, because some changes wait for the end of the
/// scan. If nothing can be proposed, this class sets [Observation#isOverfull], which allows changes to be
/// proposed before the scan has ended. If that does not help either, this class raises its limit so that the scan
/// continues.
final class Scanning implements TurnTaker {
    /// The paused scan counts as stalled once reconciliation has run this many times without letting the scan
    /// continue. One run is not enough, because a run may only prepare the next run. The number is limited
    /// because commits from other nodes can trigger new runs indefinitely.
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
    /// The scan pauses while more than this number of detected changes are in memory.
    private int limit;
    /// The number of reconciliation plans that had been computed when the scan last made progress.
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

    /// Returns whether the scan is paused by backpressure, and nothing is in progress that would reduce the
    /// number of pending changes.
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

    /// Scans the changed paths in the subtree immediately, without waiting for their debounce delay.
    ///
    /// @param rescan whether to scan the whole folder as well
    void hurry(Subtree subtree, boolean rescan) {
        if (rescan) {
            scans.folder();
        }
        scans.allNow(subtree);
    }
}
