package dev.lockstep.disk.index;

import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Receipt;
import java.util.List;

/// The locally saved copy of a proposal from this node. The copy is saved before the proposal is sent, because
/// the node may miss the outcome, for example in a crash.
public record ProposalRecord(Receipt receipt, List<RecordedChange> changes) {
    public ProposalRecord {
        changes = List.copyOf(changes);
    }

    public OperationId operation() {
        return receipt.operation();
    }

    /// One change of the stored proposal.
    ///
    /// @param agreed the records to store in the folder index once the cluster has decided on the change,
    ///     whatever the outcome is
    public record RecordedChange(Effect kind, List<IndexRecord> agreed) {
        public RecordedChange {
            agreed = List.copyOf(agreed);
        }
    }

    /// Describes how the folder index is updated when the outcome of a proposed change is known.
    public enum Effect {
        /// The records get the entry id and the revision from the outcome.
        PUT,
        /// The records are written unchanged, or dropped if the entry was deleted.
        MOVE,
        /// The records are written unchanged.
        ATTRIBUTES,
        /// The records are removed from the index.
        DELETE
    }
}
