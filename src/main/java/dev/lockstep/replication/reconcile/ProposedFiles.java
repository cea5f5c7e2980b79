package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.Content;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.disk.index.Inode;
import java.util.Optional;
import java.util.Set;

/// A read-only view of the files that have a pending proposal (one whose outcome is not known yet).
public interface ProposedFiles {
    /// Returns the index record that the file will have after its latest pending change, if it has such a change.
    Optional<IndexRecord> agreed(Inode file);

    /// Returns the names that the files will have.
    Set<DiskName> names();

    default boolean isEmpty() {
        return names().isEmpty();
    }

    default boolean contains(Inode file) {
        return agreed(file).isPresent();
    }

    default boolean contains(DiskName name) {
        return names().contains(name);
    }

    /// Returns the content of the file's latest pending change, or empty if no change is pending.
    default Optional<Content> content(Inode file) {
        return agreed(file).map(IndexRecord::content);
    }
}
