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

/// Finds the local changes and the unplaced entries of a [Subtree]. A file that is renamed into a subtree or out of it
/// belongs to it. For the control loop.
record SubtreeFiles(
        Catalog catalog,
        FolderIndex index,
        Observation observation,
        Locations locations,
        ProposedFiles proposals,
        Backlog backlog) {

    /// The files whose changes are found, and not decided yet.
    Set<Inode> changed(Subtree subtree) {
        Set<Inode> files = new HashSet<>(observation.differing());
        files.addAll(proposals.files());
        if (!subtree.equals(Subtree.WHOLE)) {
            files.removeIf(file -> path(file, subtree).isEmpty());
        }
        return files;
    }

    /// The path of a file on disk, in the index, in its proposal, or after the committed renames of its directories;
    /// empty if none of them is in the subtree.
    Optional<RelativePath> path(Inode file, Subtree subtree) {
        Item item = observation.item(file);
        IndexRecord record = index.record(file);
        return (item == null ? Optional.<RelativePath>empty() : within(locations.path(item.diskName()), subtree))
                .or(() -> record == null ? Optional.empty() : path(record, subtree))
                .or(() -> proposals.agreed(file).flatMap(agreed -> path(agreed, subtree)))
                .or(() -> item == null ? Optional.empty() : within(futurePath(item), subtree));
    }

    /// @return null if no directory above has an entry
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

    /// The entries that lack a commit up to `logIndex` in the folder, each with its path in the catalog or in the
    /// folder.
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

    /// A record has two paths while the rename of a directory above is undecided.
    private Optional<RelativePath> path(IndexRecord record, Subtree subtree) {
        return within(index.path(record), subtree).or(() -> within(locations.path(record.diskName()), subtree));
    }

    private static Optional<RelativePath> within(@Nullable RelativePath path, Subtree subtree) {
        return Optional.ofNullable(path).filter(subtree::contains);
    }
}
