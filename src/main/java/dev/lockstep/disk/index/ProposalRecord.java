package dev.lockstep.disk.index;

import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Receipt;
import java.util.List;

/// A proposal of this node. It is stored before it is sent, because the node may miss the outcome, for example in
/// a crash.
public record ProposalRecord(Receipt receipt, List<RecordedChange> changes) {
    public ProposalRecord {
        changes = List.copyOf(changes);
    }

    public OperationId operation() {
        return receipt.operation();
    }

    /// One change of the stored proposal.
    ///
    /// @param agreed the index records that are valid once the change is decided, regardless of its outcome
    public record RecordedChange(Effect kind, List<IndexRecord> agreed) {
        public RecordedChange {
            agreed = List.copyOf(agreed);
        }
    }

    /// Describes how the outcome of a change modifies its index records before they are written.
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
