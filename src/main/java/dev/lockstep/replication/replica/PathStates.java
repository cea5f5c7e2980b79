package dev.lockstep.replication.replica;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.Problem;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.HoldReason;
import dev.lockstep.replication.order.OrderVerdict;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.PathState.Stage;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.inbound.PlacementProblems;
import dev.lockstep.replication.replica.inbound.PlacingOrder;
import dev.lockstep.replication.replica.outbound.ProposalGate;
import dev.lockstep.replication.replica.outbound.ProposalRound;
import dev.lockstep.replication.scan.ChangingFiles;
import dev.lockstep.replication.scan.Scans;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Explains why a path differs between this folder and the catalog, for `lockstep status PATH`. The explanation
/// comes from the state of the scan and from the last reconciliation plan. Only the control loop uses this class.
record PathStates(FolderTrees trees, Scans scans, ProposalGate gate, PlacingOrder order, PlacementProblems problems) {

    PathState of(RelativePath path) {
        Optional<Entry> entry = trees.catalog().read(view -> view.find(path));
        IndexRecord record = trees.index().at(path);
        long logIndex = entry.map(one -> one.changed().logIndex()).orElse(0L);
        Optional<EntryId> id =
                entry.map(Entry::id).or(() -> Optional.ofNullable(record).map(IndexRecord::id));
        Found found = unsupported(path)
                .or(() -> local(path, record))
                .or(() -> id.flatMap(this::remote))
                .orElse(new Found(entry.isPresent() ? Stage.THERE : Stage.ABSENT, ""));
        return new PathState(found.stage(), found.cause(), logIndex, found.openFile());
    }

    private record Found(Stage stage, String cause, Optional<RelativePath> openFile) {
        private Found(Stage stage, String cause) {
            this(stage, cause, Optional.empty());
        }
    }

    private Optional<Found> unsupported(RelativePath path) {
        return Stream.of(
                        scans.unsupported().some(Integer.MAX_VALUE),
                        scans.unreadable().some(Integer.MAX_VALUE))
                .flatMap(List::stream)
                .filter(problem -> problem.path().equals(path))
                .map(problem -> new Found(Stage.NOT_REPLICATED, "is not replicated: " + problem.reason()))
                .findFirst();
    }

    // --- changes in this folder ---

    private Optional<Found> local(RelativePath path, @Nullable IndexRecord record) {
        Optional<ProposalRound.HeldChange> held =
                gate.held().filter(one -> one.change().path().equals(path)).findFirst();
        Item item = observed(path);
        boolean isChanged = item == null
                ? record != null && trees.observation().isLost(record.inode())
                : trees.observation().isDiffering(item.inode()) && (record == null || !item.hasContentOf(record));
        if (scans.changing().isListed(path)) {
            return Optional.of(new Found(Stage.OPEN, ChangingFiles.REASON, Optional.of(path)));
        }
        if (scans.mayBeOpen(path)) {
            return Optional.of(new Found(Stage.OPEN, "is still open for writing", Optional.of(path)));
        }
        if (held.isPresent()) {
            OrderVerdict.Hold hold = held.get().hold();
            HoldReason cause = hold.cause().reason();
            return Optional.of(new Found(
                    cause == HoldReason.NO_SPACE || cause == HoldReason.HALTED ? Stage.BLOCKED : Stage.UNCOMMITTED,
                    hold.text()));
        }
        Inode inode = item != null ? item.inode() : record == null ? null : record.inode();
        if (inode != null && trees.disk().undecided().contains(inode)) {
            return Optional.of(new Found(Stage.UNCOMMITTED, "was sent to the cluster and is not committed yet"));
        }
        return isChanged || (record == null && scans.isPending(path))
                ? Optional.of(new Found(Stage.UNCOMMITTED, "is waiting to be read and sent to the cluster"))
                : Optional.empty();
    }

    private @Nullable Item observed(RelativePath path) {
        Item item = null;
        for (Name name : path.names()) {
            item = trees.observation().at(new DiskName(item == null ? Inode.ROOT : item.inode(), name));
            if (item == null) {
                break;
            }
        }
        return item;
    }

    // --- commits ---

    private Optional<Found> remote(EntryId id) {
        Optional<Problem> refusal = problems.refusal(id);
        if (refusal.isPresent()) {
            boolean isOpen = problems.isOpen(id, refusal);
            return Optional.of(new Found(
                    Stage.UNPLACEABLE,
                    "cannot be written: " + refusal.get().reason(),
                    isOpen ? Optional.of(refusal.get().path()) : Optional.empty()));
        }
        return order.held(id)
                .map(held -> new Found(Stage.UNPLACED, held.hold().text()))
                .or(() -> Optional.of(new Found(Stage.UNPLACED, HoldReason.BACKLOG.text()))
                        .filter(_ -> isLacking(id)));
    }

    /// Returns whether the folder lacks the entry's current content or name. It is not enough to check the
    /// backlog of out-of-sync entries, because a written entry stays there until reconciliation runs again.
    private boolean isLacking(EntryId id) {
        Entry entry = trees.catalog().<@Nullable Entry>read(view -> view.entry(id));
        IndexRecord record = trees.index().main(id);
        return entry == null
                || record == null
                || !record.content().equals(entry.content())
                || !record.diskName().name().equals(entry.name());
    }

    /// Returns the first `limit` local changes that are held back, each with the reason.
    List<Problem> held(int limit) {
        return gate.held()
                .limit(limit)
                .map(one -> new Problem(one.change().path(), one.hold().text()))
                .toList();
    }
}
