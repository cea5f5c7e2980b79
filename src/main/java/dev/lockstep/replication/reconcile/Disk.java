package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.Inode;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A read-only view of the folder as it was last scanned. The root directory has no [Item].
public interface Disk {
    @Nullable
    Item item(Inode inode);

    @Nullable
    Item at(DiskName diskName);

    /// Returns whether all children of the directory are contained in `files`.
    boolean holdsOnly(Inode directory, Set<Inode> files);

    /// Returns the path of the name, or null if a directory above it is missing.
    @Nullable
    RelativePath path(DiskName diskName);

    /// Returns whether the scan has caught up, so that no directory has changed since it was last scanned.
    ///
    /// If not, a file that seems to be missing may only have been moved, and two directories may seem to contain
    /// each other. The reconciler then processes only contents, attributes and new files, but no renames or
    /// deletions.
    boolean isComplete();

    /// Returns whether all renames and deletions have been observed. Unlike [#isComplete], this is also true
    /// while saved files are still waiting to be read.
    boolean areRenamesKnown();

    /// Returns whether so many changes are waiting for the end of the scan that they do not fit into memory.
    ///
    /// If so, the reconciler stops waiting for the scan, except for changes that a deletion depends on. This
    /// loses no data, but has two side effects. A file that was renamed and replaced may be proposed as an edit
    /// and a new file. Also, a symlink may be proposed ahead of files that have not been scanned yet.
    boolean isOverfull();
}
