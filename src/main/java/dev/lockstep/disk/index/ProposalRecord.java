package dev.lockstep.disk.index;

import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Receipt;
import java.util.List;

/// A proposal of this node, stored before it is sent: the node may miss the outcome, for instance in a crash.
public record ProposalRecord(Receipt receipt, List<RecordedChange> changes) {
    public ProposalRecord {
        changes = List.copyOf(changes);
    }

    public OperationId operation() {
        return receipt.operation();
    }

    /// One change.
    ///
    /// @param agreed the records that are true once the change is decided, whatever the outcome
    public record RecordedChange(Effect kind, List<IndexRecord> agreed) {
        public RecordedChange {
            agreed = List.copyOf(agreed);
        }
    }

    /// How the outcome changes the records before they are written.
    public enum Effect {
        /// They get the entry and revision of the outcome.
        PUT,
        /// Unchanged; dropped if the entry was deleted.
        MOVE,
        /// Unchanged.
        ATTRIBUTES,
        /// They are removed.
        DELETE
    }
}
