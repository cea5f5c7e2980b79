package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.StoreId;

/// A command in the log. [CommandCodec] encodes it.
public sealed interface Command {
    /// Changes the history without changing any entry.
    record ChangeHistory(HistoryCommand command) implements Command {}

    /// A node proposes changes.
    record Propose(Proposal proposal) implements Command {}

    /// Permanently bars a store from the cluster. Its node may rejoin with a new store.
    record PermitReplacement(NodeId node, StoreId old) implements Command {}

    /// Allows one new node to join if it presents the secret.
    ///
    /// @param secret the digest of the secret
    /// @param untilMillis when the invitation expires, in milliseconds since 1970. The member that the new node
    ///     contacts compares this time with its own clock
    record Invite(Digest secret, long untilMillis) implements Command {}

    /// A new node has presented the secret of an invitation.
    record Admit(Digest secret, NodeId node, StoreId store) implements Command {}

    /// Permanently switches the cluster to replicating owners by numeric id. See docs/owner.md.
    record UseOwnerNumbers() implements Command {}

    /// Replaces the current [VoterRemoval] record, unless another step has replaced that record first.
    ///
    /// @param after the log index of the record to replace, or 0 if there is no record yet
    record StepRemoval(long after, VoterRemoval removal) implements Command {}
}
