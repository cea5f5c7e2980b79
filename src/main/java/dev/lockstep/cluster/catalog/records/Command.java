package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.StoreId;

/// A command in the log. [CommandCodec] encodes it.
public sealed interface Command {
    /// Changes the history, and no entry.
    record ChangeHistory(HistoryCommand command) implements Command {}

    /// A node proposes changes.
    record Propose(Proposal proposal) implements Command {}

    /// Bars a store from the cluster for good. Its node may return with a new one.
    record PermitReplacement(NodeId node, StoreId old) implements Command {}

    /// Allows one new node to join if it presents the secret.
    ///
    /// @param secret digest of the secret
    /// @param untilMillis end of the invitation, since 1970, by the clock of the member that the new node asks
    record Invite(Digest secret, long untilMillis) implements Command {}

    /// A new node has presented the secret of an invitation.
    record Admit(Digest secret, NodeId node, StoreId store) implements Command {}

    /// From now on, and for good, the cluster replicates owners by number: see docs/owner.md.
    record UseOwnerNumbers() implements Command {}

    /// Replaces the current [VoterRemoval], unless another step came first.
    ///
    /// @param after the log index of the record that it replaces; 0 if there is none
    record StepRemoval(long after, VoterRemoval removal) implements Command {}
}
