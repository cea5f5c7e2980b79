package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.EntryPath;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.CommandCodec;
import dev.lockstep.disk.content.UndoneFiles;
import java.util.List;
import java.util.Optional;

/// Encodes and decodes the history records of reverted files. The encoded records are queued in `UnsentRecords`
/// until they are committed.
public final class UndoneCodec {
    private static final OperationId NO_OPERATION = new OperationId(new NodeId("undone"), 1, 1);

    private UndoneCodec() {}

    /// Encodes the history record of a reverted file. The record is encoded like a command in the Raft log,
    /// because every later release can read that format.
    ///
    /// `lockstep erase` uses the path in this record to find the saved copy of the file. The record therefore
    /// keeps that path, even if a directory is renamed before the record is committed.
    public static Bytes encode(UndoneFiles.Written file) {
        Change.Undone change = new Change.Undone(
                EntryPath.byNames(file.historyPath()),
                file.observed().content(),
                file.observed().attributes());
        return CommandCodec.encode(new Command.Propose(proposal(change)), CommandCodec.FORMAT_MIN);
    }

    public static Proposal proposal(Change.Undone change) {
        return new Proposal(NO_OPERATION, List.of(change), List.of());
    }

    public static Optional<Change.Undone> decode(Bytes line) {
        return CommandCodec.decode(line).orElse(null) instanceof Command.Propose(Proposal proposal)
                        && proposal.changes().getFirst() instanceof Change.Undone change
                ? Optional.of(change)
                : Optional.empty();
    }
}
