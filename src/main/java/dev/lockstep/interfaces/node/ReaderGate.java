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

/// Lets a node that may change no file propose only the history lines of the versions that it has undone.
record ReaderGate(JoinTerms terms, NodeId node, Consensus consensus) {
    /// Like [Consensus#propose].
    CompletableFuture<Long> propose(Bytes command) {
        return terms.refusal(node)
                .filter(_ -> terms.isWitness() || !changesNoEntry(command))
                .map(why -> CompletableFuture.<Long>failedFuture(new IOException(why)))
                .orElseGet(() -> consensus.propose(command));
    }

    /// A line becomes [Change#nothing] if an older member has appeared since it was queued.
    static boolean changesNoEntry(Bytes command) {
        return CommandCodec.decode(command).orElse(null) instanceof Command.Propose(Proposal proposal)
                && proposal.changes().stream()
                        .allMatch(change -> change instanceof Change.Undone || change.equals(Change.nothing()));
    }
}
