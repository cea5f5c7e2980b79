package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.ProposalRecord;
import dev.lockstep.replication.replica.core.FolderTrees;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/// The proposals from previous runs of this node that have no outcome yet. Only the control loop uses this class.
///
/// Such a proposal may still reach the leader, so it counts as pending. If this node overlooked the commit of
/// such a proposal, the next edit of the same file would cause a conflict. Once the current run has opened its
/// Raft client session, no earlier proposal can be committed any more.
final class EarlierProposals {
    private final FolderTrees trees;
    private final NodeId node;
    private final Outcomes records;
    private final Consumer<IndexRecord> changed;
    private final Map<OperationId, ProposalRecord> undecided = new LinkedHashMap<>();

    /// @param changed is called for each file of a proposal once the outcome of the proposal is known
    EarlierProposals(NodeId node, FolderTrees trees, Outcomes records, Consumer<IndexRecord> changed) {
        this.trees = trees;
        this.node = node;
        this.records = records;
        this.changed = changed;
    }

    int size() {
        return undecided.size();
    }

    /// Returns the highest session number of this node that appears in the catalog or in a pending proposal from
    /// a previous run.
    long usedSession() {
        return undecided.keySet().stream()
                .mapToLong(OperationId::incarnation)
                .reduce(trees.catalog().read(view -> view.session(node)).incarnation(), Math::max);
    }

    /// Recovers the proposals that were pending when the previous run ended. Outcomes that the catalog already
    /// has are written to the folder index. The other proposals are tracked until their outcomes arrive.
    void resume(List<ProposalRecord> before) {
        for (ProposalRecord proposal : before) {
            List<Outcome> outcomes = storedOutcomes(proposal);
            boolean isAnyAgreed =
                    proposal.changes().stream().anyMatch(part -> !part.agreed().isEmpty());
            if (outcomes.isEmpty() && isAnyAgreed) {
                undecided.put(proposal.operation(), proposal);
                proposal.changes().forEach(part -> trees.outgoing().proposed(part.agreed()));
                continue;
            }
            for (int i = 0; i < outcomes.size(); i++) {
                records.record(proposal.changes().get(i), outcomes.get(i));
                // Forget the observed state of the file. The folder has not been scanned yet, so the file may
                // have been moved.
                proposal.changes()
                        .get(i)
                        .agreed()
                        .forEach(agreed -> trees.observation().settle(agreed.inode()));
            }
            trees.index().decided(proposal.operation());
        }
    }

    private List<Outcome> storedOutcomes(ProposalRecord proposal) {
        return trees.catalog().read(view -> view.outcomes(proposal.receipt()));
    }

    /// Writes the outcomes to the folder index if they belong to a proposal from a previous run. Commits of other
    /// proposals are ignored.
    void answered(Receipt answered, List<Outcome> outcomes) {
        ProposalRecord late = undecided.get(answered.operation());
        if (late != null && !outcomes.isEmpty() && late.receipt().matches(answered)) {
            decided(late, outcomes);
        }
    }

    /// Resolves all remaining proposals from previous runs. Once a new session is open, such a proposal has
    /// either taken effect or never will.
    void sessionOpened() {
        List.copyOf(undecided.values()).forEach(late -> decided(late, storedOutcomes(late)));
    }

    /// @param outcomes empty if the proposal never took effect, or if the catalog no longer stores its outcomes
    private void decided(ProposalRecord late, List<Outcome> outcomes) {
        undecided.remove(late.operation());
        for (int i = 0; i < late.changes().size(); i++) {
            ProposalRecord.RecordedChange part = late.changes().get(i);
            trees.outgoing().decided(part.agreed());
            Optional<Outcome> outcome = i < outcomes.size() ? Optional.of(outcomes.get(i)) : records.committed(part);
            // Find the deleted files now, but mark them as missing only after the outcome has been recorded.
            // Recording the outcome writes the index records that the marking needs.
            List<Inode> gone = part.agreed().stream()
                    .map(IndexRecord::inode)
                    .filter(one -> trees.observation().item(one) == null)
                    .toList();
            outcome.ifPresent(known -> records.record(part, known));
            gone.forEach(trees.observation()::miss);
            part.agreed().forEach(changed);
        }
        trees.index().decided(late.operation());
    }
}
