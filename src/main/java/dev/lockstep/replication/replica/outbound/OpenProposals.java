package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Applied;
import dev.lockstep.cluster.catalog.records.Result;
import dev.lockstep.disk.folder.FolderRoot;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.ProposalRecord;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.StageTimes;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.scan.Scans;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Proposes this node's changes, and processes their outcomes. Only the control loop uses this class.
///
/// A change that is waiting for its outcome from the log is in one of three states, each with its own class:
///
/// - [QueuedChanges] wait until the [Proposer] has capacity.
/// - [SentProposals] are in flight.
/// - [EarlierProposals] were sent before the node restarted.
///
/// A change that is being reverted is in none of these states, because [LocalChangePolicy] never sends it to the
/// cluster. [ProposedContents] provides the file contents. [UndecidedChanges] tracks all changes of the current
/// run, and writes their outcomes to the folder index.
public final class OpenProposals implements TurnTaker {
    /// The soft backpressure limit. With this many uncommitted changes, the scan stops reading the files of a
    /// bulk copy, but still reads other files.
    static final int PENDING_MAX = 1024;

    /// The longest pause between two proposals of a bulk deletion or a bulk change of attributes.
    private static final long GATHERING_NANOS = 300_000_000;

    private final FolderTrees trees;
    private final Scans scans;
    private final StageTimes times;
    private final Proposer proposer;
    private final ProposedContents contents;
    private final ContentCopies copies;
    private final LocalChangePolicy localChanges;
    private final Outcomes records;
    private final OwnConflicts conflicts;
    private final UndecidedChanges undecided;
    private final QueuedChanges queued;
    private final SentProposals sent;
    private final EarlierProposals earlier;
    private int reverting;
    private long gatheringUntilNanos;
    private boolean isMoreExpected;

    public OpenProposals(
            NodeId node,
            FolderTrees trees,
            Scans scans,
            StageTimes times,
            Proposer proposer,
            ProposedContents contents,
            LocalChangePolicy localChanges) {
        this.trees = trees;
        this.scans = scans;
        this.times = times;
        this.gatheringUntilNanos = times.nowNanos();
        this.proposer = proposer;
        this.contents = contents;
        this.copies = contents.copies();
        this.localChanges = localChanges;
        this.records = new Outcomes(trees, scans.kinds());
        this.conflicts = new OwnConflicts(
                trees.catalog(), trees.index().conflicts(), deletion -> request(deletion, Requested.byNobody()));
        this.undecided = new UndecidedChanges(trees, scans, times, records);
        this.queued = new QueuedChanges(undecided);
        this.sent = new SentProposals(trees, proposer, contents, queued, undecided, times, scans.kinds());
        this.earlier = new EarlierProposals(node, trees, records, agreed -> undecided.changed(agreed, true));
    }

    ProposedContents contents() {
        return contents;
    }

    public ProposedFiles files() {
        return trees.outgoing();
    }

    public int pending() {
        return undecided.size() + copies.size() + earlier.size();
    }

    /// Returns whether changes are waiting because the cluster does not accept proposals or file contents.
    public boolean isStalled() {
        return proposer.isStalled() || copies.isFailing();
    }

    /// Returns whether a proposal from a previous run of this node may still take effect.
    public boolean isAnyEarlier() {
        return earlier.size() > 0;
    }

    // --- proposing ---

    /// Queues a group of changes that [ProposalGate] has allowed. A group that is too large for one proposal is
    /// split. On a node that reverts local changes, the group is reverted instead.
    ///
    /// A change is left out if a majority of the voters does not have its content yet. The file is reconciled
    /// again after the content has been copied. A rotated log file may therefore be renamed before its last lines
    /// are committed.
    ///
    /// @param facts what the ordering rules know about the files of the group
    void add(List<Step.ProposedChange> group, List<PendingChange<Inode>> facts) {
        if (localChanges.isUndoing()) {
            undecided.open(group);
            reverting += group.size();
            localChanges.undo(group, this::reverted);
            return;
        }
        List<Step.ProposedChange> complete = new ArrayList<>(group.size());
        for (Step.ProposedChange proposed : group) {
            Step.ProposedChange change = localChanges.overTheirs(proposed);
            if (contents.ensureCopied(change)) {
                complete.add(change);
            }
        }
        for (int from = 0; from < complete.size(); from += Proposal.GROUP_MAX) {
            queued.add(complete.subList(from, Math.min(complete.size(), from + Proposal.GROUP_MAX)), facts);
        }
    }

    /// Discards changes without proposing them. The folder index marks their files as outdated, so that
    /// reconciliation replaces the files with the cluster's versions.
    void drop(List<Step.ProposedChange> group) {
        undecided.open(group);
        reverting += group.size();
        localChanges.drop(group, this::reverted);
    }

    private void reverted(Step.ProposedChange proposed, Optional<Outcome> outcome) {
        reverting--;
        undecided.undone(proposed, outcome);
    }

    /// Proposes a change that was not made in the folder, such as a write through the API. The result is empty in
    /// three cases: one of the paths has an uncommitted local change, too many changes are pending, or the lease
    /// on the content has expired.
    public void request(List<RelativePath> paths, Change change, Requested requested) {
        if (paths.stream()
                .anyMatch(path -> FolderRoot.RESERVED.contains(path.names().getFirst()))) {
            requested
                    .decided()
                    .complete(Optional.of(new Outcome.Refused("this name is reserved and is never replicated")));
        } else if (isFull()
                || contents.lacksLease(change)
                || paths.stream().anyMatch(path -> !scans.compareWithRecord(path))) {
            requested.decided().complete(Optional.empty());
            trees.backlog().requestPlan();
        } else {
            request(change, requested);
        }
    }

    private void request(Change change, Requested requested) {
        Step.ProposedChange proposed = new Step.ProposedChange(change, List.of());
        undecided.addRequest(proposed, requested);
        queued.add(List.of(proposed), List.of());
    }

    /// Returns whether the hard backpressure limit is reached. The scan then stops reading any files, even files
    /// that are not part of a bulk copy.
    public boolean isOverfull() {
        return undecided.size() >= 4 * PENDING_MAX;
    }

    public boolean isFull() {
        return undecided.size() - sent.surplus() >= PENDING_MAX
                || (undecided.size() > 0 && contents.small().isFilling());
    }

    /// Sends queued changes as far as the cluster has room for them.
    public void send() {
        while (!queued.isEmpty()
                && proposer.hasRoom()
                && (queued.hasOvertaken() || !(proposer.isSaturatedBy(sent.weight()) || isGathering()))) {
            sent.send(queued.nextBatch(proposer.fittingBytes(), lightMax()));
            gatheringUntilNanos = times.nowNanos() + GATHERING_NANOS;
            isMoreExpected = false;
        }
    }

    private int lightMax() {
        return proposer.isFar() ? Proposal.USUAL_CHANGES_MAX : trees.catalog().changesMax();
    }

    /// Lets the next proposal wait for further deletions.
    void expectMore() {
        isMoreExpected = true;
    }

    /// Returns whether the next proposal waits for the light changes that the scan is about to add.
    private boolean isGathering() {
        return gatheringUntilNanos - times.nowNanos() > 0
                && (isMoreExpected || scans.hasQueuedAttributes())
                && !isFull()
                && queued.hasOnlyLight(lightMax());
    }

    @Override
    public void step(long nowNanos) {
        boolean isAllPlanned = !trees.backlog().isPlanDue()
                && trees.outgoing().toCompare().isEmpty()
                && trees.outgoing().parked().isEmpty();
        if (!queued.isEmpty() || !sent.isEmpty() || isAnyEarlier() || copies.isAwaitingSession()) {
            proposer.openSession(earlier::usedSession);
        }
        send();
        if (isAllPlanned && queued.isEmpty()) {
            contents.small().clear();
        }
        proposer.step(nowNanos, trees.catalog().appliedIndex());
        copies.expire(this::undecidedContents);
    }

    public void checkInvariants() {
        long inLog = queued.changes().count() + sent.changes().count();
        Invariant.check(undecided.size() == inLog + reverting, "the undecided changes are counted", inLog);
        Invariant.check(files().isEmpty() || pending() > 0, "a proposed file has a proposal", files().names());
    }

    private Set<Digest> undecidedContents() {
        return Stream.concat(queued.changes(), sent.changes())
                .map(proposed -> ProposedContents.putFile(proposed.change()))
                .filter(Objects::nonNull)
                .map(Content.File::digest)
                .collect(Collectors.toSet());
    }

    public ContentCopies copies() {
        return copies;
    }

    @Override
    public long restNanos(long nowNanos) {
        return Math.min(
                proposer.restNanos(nowNanos),
                !queued.isEmpty() && isGathering() ? gatheringUntilNanos - nowNanos : NEVER);
    }

    // --- outcomes ---

    /// Resumes the work that the previous run left unfinished: pending proposals, and deletions of redundant
    /// conflict copies.
    public void resume(List<ProposalRecord> before) {
        earlier.resume(before);
        conflicts.resume();
    }

    /// Updates the pending proposals after a commit from any node.
    ///
    /// @return the index records of the changed files, if this process proposed the commit; otherwise an empty
    ///     list
    public List<IndexRecord> take(Applied commit) {
        OperationId operation = commit.operation().orElse(null);
        if (operation == null || commit.result() == Result.REPEATED) {
            return List.of();
        }
        if (commit.result() == Result.GAP) {
            proposer.refusedForGap(operation, times.nowNanos());
            return List.of();
        }
        Receipt answered = new Receipt(operation, commit.checksum());
        boolean isAnswered = !commit.outcomes().isEmpty();
        earlier.answered(answered, commit.outcomes());
        switch (isAnswered ? proposer.answered(answered) : proposer.outdated(operation)) {
            case DECIDED -> {
                return decided(sent.remove(operation), commit.outcomes());
            }
            case SESSION_OPENED -> sessionOpened();
            case SESSION_LOST -> sessionLost();
            case NONE -> {}
        }
        return List.of();
    }

    /// Withdraws all queued changes after the Raft client session was lost. The voters may now delete the large
    /// files that were copied to them, so those files have to be reconciled and copied again.
    private void sessionLost() {
        copies.sessionLost();
        queued.withdrawAll();
        trees.backlog().requestPlan();
    }

    /// Resolves all proposals from earlier sessions. Once a new session is open, each such proposal has either
    /// taken effect or never will.
    private void sessionOpened() {
        earlier.sessionOpened();
        for (OperationId operation : sent.operations()) {
            SentProposals.Sent lost = sent.remove(operation);
            var _ = decided(lost, trees.catalog().read(view -> view.outcomes(lost.receipt())));
        }
        copies.sessionOpened();
    }

    /// Writes the outcomes of a proposal to the folder index, and withdraws the changes that have no outcome.
    ///
    /// @param outcomes one outcome for each change. The list is empty if the proposal never took effect, or if
    ///     the catalog no longer stores its outcomes
    /// @return the index records of the changes
    private List<IndexRecord> decided(SentProposals.Sent proposal, List<Outcome> outcomes) {
        List<Step.ProposedChange> changes = proposal.changes();
        for (int i = 0; i < changes.size(); i++) {
            Step.ProposedChange proposed = changes.get(i);
            Optional<Outcome> outcome =
                    i < outcomes.size() ? Optional.of(outcomes.get(i)) : records.committed(Outcomes.part(proposed));
            outcome.ifPresentOrElse(
                    known -> decided(proposed, known, proposal.nanos()), () -> undecided.withdraw(proposed));
        }
        trees.index().decided(proposal.receipt().operation());
        return changes.stream().flatMap(proposed -> proposed.agreed().stream()).toList();
    }

    private void decided(Step.ProposedChange proposed, Outcome outcome, long sentNanos) {
        undecided.decided(proposed, outcome, sentNanos);
        contents.decided(proposed);
        if (proposed.change() instanceof Change.Put put && proposed.isContentInFile()) {
            conflicts.decided(put, outcome);
        }
        Requested request = undecided.takeRequest(proposed);
        if (request != null) {
            if (outcome instanceof Outcome.Accepted) {
                contents.spendLease(proposed);
            }
            request.decided().complete(Optional.of(outcome));
        }
        undecided.planAgain(proposed);
    }
}
