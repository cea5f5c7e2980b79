package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.index.ProposalRecord;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.List;
import java.util.Optional;

/// Writes the outcomes of this node's proposals to the folder index. Only the control loop uses this class.
final class Outcomes {
    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final FileKinds kinds;
    private final Backlog backlog;

    Outcomes(FolderTrees trees, FileKinds kinds) {
        this.catalog = trees.catalog();
        this.index = trees.index();
        this.observation = trees.observation();
        this.backlog = trees.backlog();
        this.kinds = kinds;
    }

    /// Works out whether a saved file was committed, if the outcome of its proposal is unknown. The change counts
    /// as accepted if the catalog now has the file's content. The catalog's revision then becomes the base of the
    /// next edit.
    Optional<Outcome> committed(ProposalRecord.RecordedChange part) {
        if (part.kind() != ProposalRecord.Effect.PUT || part.agreed().isEmpty()) {
            return Optional.empty();
        }
        IndexRecord agreed = part.agreed().getFirst();
        IndexRecord directory = index.record(agreed.diskName().directory());
        EntryId parent = directory == null ? EntryId.ROOT : directory.id();
        boolean isReachable = directory != null || agreed.diskName().directory().equals(Inode.ROOT);
        Entry entry = catalog.read(view -> !agreed.id().equals(EntryId.ROOT)
                ? view.entry(agreed.id())
                : isReachable ? view.child(parent, agreed.diskName().name()) : null);
        // The catalog entry with this name may belong to another local file that was renamed in the same
        // proposal. To rule that out, look up which local file the entry belongs to.
        IndexRecord held = entry == null || !agreed.id().equals(EntryId.ROOT) ? null : index.main(entry.id());
        return entry != null
                        && entry.content().equals(agreed.content())
                        && (held == null || held.inode().equals(agreed.inode()))
                ? Optional.of(new Outcome.Accepted(entry.id(), entry.revision()))
                : Optional.empty();
    }

    void record(ProposalRecord.RecordedChange part, Outcome outcome) {
        Optional<IndexRecord> kept = Optional.of(part)
                .filter(_ -> part.kind() == ProposalRecord.Effect.PUT
                        && part.agreed().size() == 1)
                .map(_ -> part.agreed().getFirst())
                .flatMap(proposed -> kinds.of(proposed.kind()).keptAfter(proposed, outcome));
        if (kept.isPresent()) {
            put(kept.get());
            return;
        }
        switch (outcome) {
            case Outcome.Accepted(EntryId entry, Revision revision) -> record(part, entry, revision);
            case Outcome.Copied(EntryId copy, Revision revision) -> record(part, copy, revision);
            case Outcome.Overruled _, Outcome.Refused _ -> record(part, EntryId.ROOT, Revision.NONE);
        }
    }

    private void put(IndexRecord record) {
        Item now = observation.item(record.inode());
        if (now == null || !now.diskName().equals(record.diskName())) {
            index.putMissing(record);
        } else {
            // Delay the write, so that the index record is stored together with the removal of the finished
            // proposal.
            index.putLater(record);
        }
        if (now != null) {
            // Compare the file with its new index record, because a user may have reverted the change in the
            // meantime.
            observation.see(now);
        }
    }

    /// Updates the folder index according to the outcome of a change.
    ///
    /// @param entry the entry that the file belongs to after the change
    private void record(ProposalRecord.RecordedChange part, EntryId entry, Revision revision) {
        if (part.agreed().size() > 1) {
            // Free all names first, because one file of the change may have taken the name of another.
            for (IndexRecord agreed : part.agreed()) {
                // If the file was renamed back to its old name, the index record is the only sign that the
                // file exists. Look up the file before removing the record, and register it again afterwards.
                Item now = observation.item(agreed.inode());
                index.remove(agreed.inode());
                if (now != null) {
                    observation.see(now);
                }
            }
        }
        for (IndexRecord agreed : part.agreed()) {
            IndexRecord main = part.kind() == ProposalRecord.Effect.PUT ? index.main(entry) : null;
            boolean isSpare = main != null && !main.inode().equals(agreed.inode());
            boolean isEntry = part.kind() == ProposalRecord.Effect.ATTRIBUTES
                    || (part.kind() == ProposalRecord.Effect.MOVE
                            && catalog.read(view -> view.entry(agreed.id())) != null);
            // The id of the root directory is a placeholder here. It means that the change created no catalog
            // entry, for example because a lock file was refused.
            if (part.kind() == ProposalRecord.Effect.PUT && !entry.equals(EntryId.ROOT)) {
                put(agreed.being(entry, revision, isSpare));
                recordDirectories(agreed.diskName(), entry);
            } else if (isEntry) {
                put(agreed);
            } else {
                observation.removeRecord(agreed.inode());
            }
        }
    }

    /// Updates the folder index if the parent directories of a new file were deleted before the file was
    /// committed. The catalog recreates such directories with new entry ids. If the directories are also gone
    /// from the local disk, this method writes the new ids to their index records. Reconciliation then proposes
    /// to delete the recreated directories.
    private void recordDirectories(DiskName diskName, EntryId file) {
        IndexRecord directory = index.record(diskName.directory());
        if (directory == null || observation.item(directory.inode()) != null) {
            return;
        }
        Entry below = catalog.read(view -> view.entry(file));
        while (below != null && directory != null && observation.item(directory.inode()) == null) {
            EntryId parent = below.parent();
            EntryId before = directory.id();
            below = catalog.read(view -> view.entry(before) == null ? view.entry(parent) : null);
            if (below == null || index.main(parent) != null) {
                return;
            }
            index.putMissing(directory.being(parent, below.revision(), false));
            backlog.changed(directory);
            directory = index.record(directory.diskName().directory());
        }
    }

    static ProposalRecord.RecordedChange part(Step.ProposedChange proposed) {
        return new ProposalRecord.RecordedChange(kind(proposed.change()), proposed.agreed());
    }

    static ProposalRecord.Effect kind(Change change) {
        return switch (change) {
            case Change.Put _ -> ProposalRecord.Effect.PUT;
            case Change.Move _ -> ProposalRecord.Effect.MOVE;
            case Change.SetAttributes _, Change.Finish _, Change.Undone _ -> ProposalRecord.Effect.ATTRIBUTES;
            case Change.Delete _, Change.Release _ -> ProposalRecord.Effect.DELETE;
            case Change.Conditional(var _, List<Change> changes) -> kind(changes.getFirst());
        };
    }
}
