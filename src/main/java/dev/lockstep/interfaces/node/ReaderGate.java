package dev.lockstep.interfaces.node;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.members.JoinTerms;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/// Filters the proposals of a node that is not allowed to change files. A witness may propose nothing. A reader
/// (a read-only member) reverts local changes, and may only propose the history records for these reverted
/// changes.
final class ReaderGate {
    private final JoinTerms terms;
    private final NodeId node;
    private final Consensus consensus;

    ReaderGate(JoinTerms terms, NodeId node, Consensus consensus) {
        this.terms = terms;
        this.node = node;
        this.consensus = consensus;
    }

    /// Forwards a command to [Consensus#propose], or returns a failed future if this node may not propose the
    /// command.
    CompletableFuture<Long> propose(Bytes command) {
        return terms.refusal(node)
                .filter(_ -> terms.isWitness() || !changesNoEntry(command))
                .map(why -> CompletableFuture.<Long>failedFuture(new IOException(why)))
                .orElseGet(() -> consensus.propose(command));
    }

    /// Returns whether a command only adds history records for reverted changes. The no-op [Change#nothing] is
    /// also accepted, because it opens a session.
    static boolean changesNoEntry(Bytes command) {
        return CommandCodec.decode(command).orElse(null) instanceof Command.Propose(Proposal proposal)
                && proposal.changes().stream()
                        .allMatch(change -> change instanceof Change.Undone || change.equals(Change.nothing()));
    }
}
