package dev.lockstep.replication.replica;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Name;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.Catalog;
import dev.lockstep.disk.index.FolderIndex;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.materialize.Locations;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.reconcile.ProposedFiles;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.scan.observed.Observation;
import dev.lockstep.replication.scan.observed.Subtree;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Finds the local changes in a [Subtree], and its entries that are not in the folder yet. A file that is renamed
/// into or out of a subtree counts as part of that subtree. Only the control loop uses this class.
record SubtreeFiles(
        Catalog catalog,
        FolderIndex index,
        Observation observation,
        Locations locations,
        ProposedFiles proposals,
        Backlog backlog) {

    /// Returns the files in the subtree that have a detected change without an outcome yet.
    Set<Inode> changed(Subtree subtree) {
        Set<Inode> files = new HashSet<>(observation.differing());
        files.addAll(proposals.files());
        if (!subtree.equals(Subtree.WHOLE)) {
            files.removeIf(file -> path(file, subtree).isEmpty());
        }
        return files;
    }

    /// Returns a path of the file that is in the subtree, or empty if there is none. The candidates are the
    /// file's paths on disk, in the folder index, in its proposal, and after the committed renames of its
    /// directories.
    Optional<RelativePath> path(Inode file, Subtree subtree) {
        Item item = observation.item(file);
        IndexRecord record = index.record(file);
        return (item == null ? Optional.<RelativePath>empty() : within(locations.path(item.diskName()), subtree))
                .or(() -> record == null ? Optional.empty() : path(record, subtree))
                .or(() -> proposals.agreed(file).flatMap(agreed -> path(agreed, subtree)))
                .or(() -> item == null ? Optional.empty() : within(futurePath(item), subtree));
    }

    /// Returns the path that the file will have once the committed renames of its directories are placed.
    ///
    /// @return null if none of the file's ancestors has an entry in the catalog
    private @Nullable RelativePath futurePath(Item file) {
        Deque<Name> names = new ArrayDeque<>();
        for (Item at = file; at != null && names.size() < Limits.PATH_BYTES_MAX; ) {
            names.push(at.diskName().name());
            IndexRecord directory = index.record(at.diskName().directory());
            if (directory != null) {
                RelativePath path = catalog.<@Nullable RelativePath>read(view -> view.path(directory.id()));
                while (path != null && !names.isEmpty()) {
                    path = path.child(names.pop());
                }
                return path;
            }
            at = observation.item(at.diskName().directory());
        }
        return null;
    }

    /// Returns the entries in the subtree that have a commit up to `logIndex` that is not in the folder yet. Each
    /// entry is mapped to its path in the catalog or in the folder.
    Map<EntryId, RelativePath> unplaced(Subtree subtree, long logIndex) {
        Map<EntryId, RelativePath> entries = new HashMap<>();
        for (EntryId id : backlog.dirty().entries()) {
            if (backlog.indexBefore(id) < logIndex) {
                RelativePath agreed = catalog.<@Nullable RelativePath>read(view -> view.path(id));
                within(agreed, subtree)
                        .or(() -> index.of(id).stream()
                                .flatMap(record -> path(record, subtree).stream())
                                .findFirst())
                        .ifPresent(path -> entries.put(id, path));
            }
        }
        return entries;
    }

    /// Checks two paths, because the indexed path and the path on disk differ while the rename of an ancestor is
    /// undecided.
    private Optional<RelativePath> path(IndexRecord record, Subtree subtree) {
        return within(index.path(record), subtree).or(() -> within(locations.path(record.diskName()), subtree));
    }

    private static Optional<RelativePath> within(@Nullable RelativePath path, Subtree subtree) {
        return Optional.ofNullable(path).filter(subtree::contains);
    }
}
