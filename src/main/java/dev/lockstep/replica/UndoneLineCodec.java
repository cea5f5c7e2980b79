package dev.lockstep.replica;

import dev.lockstep.catalog.Command;
import dev.lockstep.catalog.CommandCodec;
import dev.lockstep.content.UndoneFiles;
import dev.lockstep.content.UnsentLines;
import dev.lockstep.model.Bytes;
import dev.lockstep.model.Change;
import dev.lockstep.model.EntryPath;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.OperationId;
import dev.lockstep.model.Proposal;
import java.util.List;
import java.util.Optional;

/// Encodes and decodes the history records that wait in [UnsentLines].
final class UndoneLineCodec {
    private static final OperationId NO_OPERATION = new OperationId(new NodeId("undone"), 1, 1);

    private UndoneLineCodec() {}

    /// The stored form of a line is a command of the log, which every later version reads.
    ///
    /// An erasure finds the copy by the path of its line. The line therefore keeps that path, even if a directory
    /// is renamed before the line is committed.
    static Bytes encode(UndoneFiles.Written file) {
        Change.Undone change = new Change.Undone(
                EntryPath.byNames(file.historyPath()),
                file.observed().content(),
                file.observed().attributes());
        return CommandCodec.encode(new Command.Propose(proposal(change)));
    }

    static Proposal proposal(Change.Undone change) {
        return new Proposal(NO_OPERATION, List.of(change), List.of());
    }

    static Optional<Change.Undone> decode(Bytes line) {
        return CommandCodec.decode(line).orElse(null) instanceof Command.Propose(Proposal proposal)
                        && proposal.changes().getFirst() instanceof Change.Undone change
                ? Optional.of(change)
                : Optional.empty();
    }
}
