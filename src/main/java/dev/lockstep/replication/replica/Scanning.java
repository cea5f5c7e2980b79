package dev.lockstep.replication.replica;

import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Disk.Pressure;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.replica.outbound.ProposalGate;
import dev.lockstep.replication.replica.recovery.FirstTurn;
import dev.lockstep.replication.replica.recovery.Recovery;
import dev.lockstep.replication.scan.Hints;
import dev.lockstep.replication.scan.LocalChange;
import dev.lockstep.replication.scan.ScanMemory;
import dev.lockstep.replication.scan.ScanMemory.Watermark;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.DeletionGuard;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Applies backpressure to the scan, and resolves the deadlocks that it can cause. Only the control loop uses this
/// class.
///
/// When the scanned changes fill their memory, [ScanMemory] leaves further files unread. The changes in memory may be
/// waiting for just those files. The scan is then *stalled*, and these remedies are tried in turn:
///
/// 1. Changes that wait for earlier files are returned to the scan queue, so that the earlier files are read first.
/// 2. Renames and deletions stop waiting for the end of the scan, see [Pressure].
/// 3. Changes that belong together, but do not fit into memory together, proceed one by one.
/// 4. The edits among them stop waiting for unread files that may be logs.
/// 5. The changes are set aside on disk and retried later, so that they do not block the rest of the folder.
///
/// A renamed directory cannot be set aside, because it would then count as deleted. If such renames alone fill the
/// memory and depend on each other, the directory walk finishes regardless, on the reserve of the heap.
final class Scanning implements TurnTaker {
    /// A remedy is judged after at most this many reconciliation plans. One is not enough, because a plan may only
    /// prepare the next one. The number is limited because commits from other nodes can cause plans indefinitely.
    private static final int PLANS_AWAITED_MAX = 4;
    /// How long a stall lasts before each of the remedies 3 to 5. Ordinary delays of a change end sooner.
    private static final long STALL_NANOS = 2 * OrderRules.OVERTAKE_AFTER_NANOS;

    private static final long POLL_NANOS = 100_000_000;
    /// How long changes stay set aside, unless a halt of replication ends earlier.
    private static final long RETRY_NANOS = 5_000_000_000L;

    private static final long HALTED_RETRY_NANOS = 600_000_000_000L;

    private final Hints hints;
    private final Scans scans;
    private final ScanMemory memory;
    private final Observation observation;
    private final DeletionGuard guard;
    private final Backlog backlog;
    private final OpenProposals proposals;
    private final ProposalGate gate;
    private final FirstTurn first;
    private final Recovery recovery;

    /// The number of reconciliation plans at the last step, and at the last progress or remedy.
    private long plansSeen;

    /// The number of reconciliation plans that had been computed when the scan last made progress.
    private long plansBefore;
    /// The time of the last step, if the memory was full after it.
    private OptionalLong fullNanos = OptionalLong.empty();

    private boolean isPutBackDue;
    private int putBackAtSize = -1;
    private long putBackNanos;
    private long stalledNanos;
    private long setAsideNanos;
    private boolean mustFinishWalk;
    private boolean hasYielded;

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
        this.memory = scans.memory();
        this.observation = trees.observation();
        this.guard = trees.disk().guard();
        this.backlog = trees.backlog();
        this.proposals = proposals;
        this.gate = gate;
        this.first = first;
        this.recovery = recovery;
    }

    Hints hints() {
        return hints;
    }

    @Override
    public void step(long nowNanos) {
        if (memory.isAbove(Watermark.FULL) && !observation.isComplete()) {
            relieve(nowNanos);
        } else {
            relax();
        }
        if (untilRetry(nowNanos) == 0) {
            memory.retryBlocked();
        }
        boolean isLong = scans.size() > observation.bounds().sliceMax();
        if (isLong) {
            proposals.send();
        }
        // During a long scan the next commit would arrive, and postpone the plan again.
        hasYielded = backlog.isPlanPostponed() && !hasYielded && isLong;
        backlog.requestPlanIf(!hasYielded && scans.step(capacity()));
        plansSeen = backlog.plans();
        fullNanos = memory.isAbove(Watermark.FULL) ? OptionalLong.of(nowNanos) : OptionalLong.empty();
    }

    @Override
    public long restNanos(long nowNanos) {
        long pollNanos = fullNanos.isPresent() && !observation.isComplete() && !isProgressing() ? POLL_NANOS : NEVER;
        return Math.min(scans.restNanos(capacity()), Math.min(pollNanos, untilRetry(nowNanos)));
    }

    private void relax() {
        isPutBackDue = false;
        plansBefore = backlog.plans();
        if (fullNanos.isPresent() || observation.isComplete()) {
            stalledNanos = 0;
            mustFinishWalk = false;
        }
        if (observation.isComplete()) {
            observation.setPressure(Pressure.NONE);
        } else if (observation.isOverfull() && !memory.isAbove(Watermark.LOW)) {
            observation.setPressure(Pressure.FULL);
        }
    }

    private void relieve(long nowNanos) {
        if (isProgressing()) {
            plansBefore = backlog.plans();
        } else {
            stalledNanos += Math.min(POLL_NANOS * 2, nowNanos - fullNanos.orElse(nowNanos));
        }
        boolean isPlanAwaited =
                recovery.isDone() && backlog.isPlanDue() && backlog.plans() - plansBefore < PLANS_AWAITED_MAX;
        if (!isProgressing() && !isPlanAwaited) {
            resolveStall(nowNanos);
        }
        // If the queue has not moved since the last attempt, the same changes were only read again.
        boolean isRepeated = scans.size() == putBackAtSize && nowNanos - putBackNanos < POLL_NANOS;
        isPutBackDue |= backlog.plans() != plansSeen;
        if (isPutBackDue && !isRepeated) {
            isPutBackDue = false;
            int size = scans.size();
            if (memory.putBackLater(heldFor(cause -> cause == HoldReason.UNSCANNED))) {
                putBackAtSize = size;
                putBackNanos = nowNanos;
                backlog.requestPlan();
            }
        }
    }

    private void resolveStall(long nowNanos) {
        boolean isLong = stalledNanos >= STALL_NANOS;
        Pressure needed =
                !isWalkPaused() ? Pressure.FULL : isLong && !isHalted() ? Pressure.DEADLOCKED : Pressure.OVERFULL;
        if (needed.compareTo(observation.pressure()) > 0) {
            observation.setPressure(needed);
        } else if (stalledNanos >= 2 * STALL_NANOS) {
            if (!isHalted() && gate.releaseEdits()) {
                stalledNanos = STALL_NANOS;
            } else {
                setAside(nowNanos);
            }
        } else if (!isLong || isHalted() || !gate.splitLargestBatch()) {
            return;
        }
        plansBefore = backlog.plans();
        backlog.requestPlan();
    }

    /// Sets the halted changes aside, or all held-back changes if none is halted. More halted changes are likely
    /// to follow, and are set aside without another wait.
    private void setAside(long nowNanos) {
        setAsideNanos = nowNanos;
        boolean isAnyHalted = isHalted() && memory.setAside(heldFor(cause -> cause == HoldReason.HALTED));
        if (!isAnyHalted) {
            boolean _ = memory.setAside(heldFor(_ -> true));
            stalledNanos = 0;
        }
        mustFinishWalk |= isWalkPaused();
    }

    private Stream<PendingChange<Inode>> heldFor(Predicate<HoldReason> cause) {
        return backlog.outgoing()
                .held()
                .filter(one -> cause.test(one.hold().cause().reason()))
                .map(LocalChange.Held::change);
    }

    /// Returns whether something is in progress that may let changes leave the memory.
    private boolean isProgressing() {
        return proposals.pending() > 0
                || !first.isCaughtUp()
                || !backlog.isComplete()
                || memory.isReading()
                || recovery.isExamining()
                || (scans.isSearching() && !isWalkPaused());
    }

    private boolean isWalkPaused() {
        return memory.isAbove(Watermark.LIMIT) && !mustFinishWalk && !observation.areRenamesKnown();
    }

    private boolean isHalted() {
        return guard.haltReason() != null;
    }

    private long untilRetry(long nowNanos) {
        return memory.hasOnlyBlocked()
                ? Math.max(0, setAsideNanos + (isHalted() ? HALTED_RETRY_NANOS : RETRY_NANOS) - nowNanos)
                : NEVER;
    }

    private Scans.Capacity capacity() {
        if (proposals.isOverfull() || isWalkPaused() || (memory.isAbove(Watermark.LIMIT) && proposals.pending() > 0)) {
            return Scans.Capacity.NONE;
        }
        return proposals.isFull()
                ? Scans.Capacity.SCARCE
                : gate.isCrowded() ? Scans.Capacity.CROWDED : Scans.Capacity.PLENTY;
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
