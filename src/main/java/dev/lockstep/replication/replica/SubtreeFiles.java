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

/// Finds the pending changes in a [Subtree]: local changes that are not committed, and commits that are not
/// written to the folder. A file that is renamed into or out of a subtree counts as part of that subtree. Only
/// the control loop uses this class.
final class SubtreeFiles {
    private final Catalog catalog;
    private final FolderIndex index;
    private final Observation observation;
    private final Locations locations;
    private final Backlog backlog;

    SubtreeFiles(Catalog catalog, FolderIndex index, Observation observation, Locations locations, Backlog backlog) {
        this.catalog = catalog;
        this.index = index;
        this.observation = observation;
        this.locations = locations;
        this.backlog = backlog;
    }

    Observation observation() {
        return observation;
    }

    Backlog backlog() {
        return backlog;
    }

    /// Returns the files in the subtree that have an uncommitted local change.
    Set<Inode> changed(Subtree subtree) {
        Set<Inode> files = new HashSet<>(observation.differing());
        files.addAll(backlog.outgoing().files(backlog.outgoing()::contains));
        if (!subtree.equals(Subtree.WHOLE)) {
            files.removeIf(file -> path(file, subtree).isEmpty());
        }
        return files;
    }

    /// Begins to wait for the [#changed] files.
    AwaitedFiles awaited(Subtree subtree) {
        return new AwaitedFiles(observation, index, changed(subtree));
    }

    /// Returns the file's path if the file is in the subtree, and empty otherwise. During renames a file can have
    /// four different paths, so this method tries them all: the path on disk, in the folder index, in a pending
    /// proposal, and after committed renames of parent directories.
    Optional<RelativePath> path(Inode file, Subtree subtree) {
        Item item = observation.item(file);
        IndexRecord record = index.record(file);
        return (item == null ? Optional.<RelativePath>empty() : within(locations.path(item.diskName()), subtree))
                .or(() -> record == null ? Optional.empty() : path(record, subtree))
                .or(() -> backlog.outgoing().agreed(file).flatMap(agreed -> path(agreed, subtree)))
                .or(() -> item == null ? Optional.empty() : within(futurePath(item), subtree));
    }

    /// Returns the path that the file will have once the committed renames of its parent directories are applied
    /// to the folder.
    ///
    /// @return null if none of the file's ancestors has an entry in the catalog
    private @Nullable RelativePath futurePath(Item file) {
        Deque<Name> names = new ArrayDeque<>();
        for (Item at = file; at != null && names.size() < Limits.PATH_BYTES_MAX; ) {
            names.push(at.diskName().name());
            IndexRecord directory = index.record(at.diskName().directory());
            if (directory != null) {
                RelativePath path = catalog.path(directory.id());
                while (path != null && !names.isEmpty()) {
                    path = path.child(names.pop());
                }
                return path;
            }
            at = observation.item(at.diskName().directory());
        }
        return null;
    }

    /// Returns the entries in the subtree for which the folder still lacks a commit up to `logIndex`. Each entry
    /// is mapped to its path in the catalog or in the folder.
    Map<EntryId, RelativePath> unplaced(Subtree subtree, long logIndex) {
        Map<EntryId, RelativePath> entries = new HashMap<>();
        for (EntryId id : backlog.incoming().window()) {
            if (backlog.incoming().indexBefore(id) < logIndex) {
                RelativePath agreed = catalog.path(id);
                within(agreed, subtree)
                        .or(() -> index.of(id).stream()
                                .flatMap(record -> path(record, subtree).stream())
                                .findFirst())
                        .ifPresent(path -> entries.put(id, path));
            }
        }
        return entries;
    }

    /// Returns the file's path if the file is in the subtree. Both the indexed path and the path on disk are
    /// tried, because they differ while the rename of a parent directory is not committed.
    private Optional<RelativePath> path(IndexRecord record, Subtree subtree) {
        return within(index.path(record), subtree).or(() -> within(locations.path(record.diskName()), subtree));
    }

    private static Optional<RelativePath> within(@Nullable RelativePath path, Subtree subtree) {
        return Optional.ofNullable(path).filter(subtree::contains);
    }
}
