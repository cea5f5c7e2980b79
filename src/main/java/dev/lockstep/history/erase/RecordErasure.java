package dev.lockstep.history.erase;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.ErasureProgress;
import dev.lockstep.cluster.catalog.records.HistoryCommand;
import dev.lockstep.cluster.consensus.Consensus;
import dev.lockstep.cluster.consensus.ConsensusStatus;
import dev.lockstep.disk.index.Workspace;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Removes the history and journal records of the current erasure from the catalog, one batch at a time. Only the
/// leader does this work. Not thread-safe.
final class RecordErasure {
    private final Catalog catalog;
    private final Consensus consensus;
    private final Workspace workspace;
    private @Nullable Job job;

    /// @param committed completes when `part` has been committed
    private record Job(
            Workspace.Scope scope,
            ErasureParts parts,
            HistoryCommand.EraseRecords part,
            CompletableFuture<Long> committed) {}

    RecordErasure(Catalog catalog, Consensus consensus, Workspace workspace) {
        this.catalog = catalog;
        this.consensus = consensus;
        this.workspace = workspace;
    }

    /// @return whether this node is erasing records
    boolean step(ErasureProgress progress) {
        boolean isOwn = progress.target().isPresent() && consensus.status().role() == ConsensusStatus.RaftRole.LEADER;
        if (job != null && (!isOwn || job.part().orderIndex() != progress.orderIndex())) {
            job.scope().close();
            job = null;
        }
        if (job == null && isOwn) {
            Workspace.Scope scope = workspace.scope();
            ErasureParts parts = catalog.walk(view -> new ErasureParts(
                    view, progress.orderIndex(), progress.target().orElseThrow(), scope));
            propose(scope, parts, parts.next());
        } else if (job != null && job.committed().isCompletedExceptionally()) {
            propose(job.scope(), job.parts(), job.part());
        } else if (job != null && job.committed().isDone() && !job.part().isLast()) {
            propose(job.scope(), job.parts(), job.parts().next());
        }
        return isOwn;
    }

    private void propose(Workspace.Scope scope, ErasureParts parts, HistoryCommand.EraseRecords part) {
        FailPoint.ERASING_RECORDS.pass();
        job = new Job(scope, parts, part, consensus.propose(catalog.encode(new Command.ChangeHistory(part))));
    }
}
