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
    /// @param agreed the folder index records of the changed files. They are applied to the index once the
    ///     outcome of the change is known, whatever that outcome is
    public record RecordedChange(Effect kind, List<IndexRecord> agreed) {
        public RecordedChange {
            agreed = List.copyOf(agreed);
        }
    }

    /// Describes how the folder index is updated when the outcome of a proposed change is known.
    public enum Effect {
        /// The file's records are written to the folder index, with the entry id and revision that the
        /// cluster assigned.
        PUT,
        /// The records of the moved files are written to the folder index. A record is dropped instead if the
        /// cluster has deleted its entry.
        MOVE,
        /// The file's records are written to the folder index as they were saved with the proposal.
        ATTRIBUTES,
        /// The file's records are removed from the folder index.
        DELETE
    }
}
