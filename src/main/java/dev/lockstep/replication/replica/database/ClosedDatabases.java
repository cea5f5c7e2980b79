package dev.lockstep.replication.replica.database;

import dev.lockstep.base.failure.Io;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.scan.observed.ObservedFolder;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Finds the plain files among the pending changes that have SQLite's header. A program may have used such a file
/// unnoticed, as while the node was stopped, so renames and deletions must not overtake it either. Only the control
/// loop uses this class.
final class ClosedDatabases {
    private final ObservedFolder folder;
    /// Whether each pending file has the header.
    private Map<Inode, Boolean> examined = new HashMap<>();

    ClosedDatabases(ObservedFolder folder) {
        this.folder = folder;
    }

    /// Returns the changes of such files, except those that have been renamed.
    List<PendingChange<Inode>> among(List<PendingChange<Inode>> changes) {
        Map<Inode, Boolean> before = examined;
        examined = new HashMap<>();
        return changes.stream()
                .filter(change -> change.kind().isFile() && isCandidate(change.subject()))
                .filter(change -> examined.computeIfAbsent(
                        change.subject(),
                        file -> before.containsKey(file)
                                ? before.get(file)
                                : Io.orElse(new DatabaseFiles(folder.root(), change.path())::exists, false)))
                .toList();
    }

    /// Returns the other file that had the name of the database.
    Optional<Inode> replacedBy(PendingChange<Inode> database) {
        return Optional.ofNullable(folder.observation().item(database.subject()))
                .map(item -> folder.index().at(item.diskName()))
                .map(IndexRecord::inode)
                .filter(named -> !named.equals(database.subject()));
    }

    private boolean isCandidate(Inode file) {
        Item item = folder.observation().item(file);
        if (item == null
                || !item.kind().isContentInFile()
                || !DatabaseFiles.isPossibleSize(item.stamp().sizeBytes())) {
            return false;
        }
        IndexRecord record = folder.index().record(file);
        return record == null || record.diskName().equals(item.diskName());
    }
}
