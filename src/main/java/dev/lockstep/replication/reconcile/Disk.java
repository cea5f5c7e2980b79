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

    Pressure pressure();

    /// Returns whether renames, and the deletions that other changes wait for, are decided now although files are
    /// still unread. This is safe because the unread files are all new or were changed in place.
    default boolean areNamesDue() {
        return pressure() != Pressure.NONE && areRenamesKnown() && !isComplete();
    }

    default boolean isOverfull() {
        return pressure().compareTo(Pressure.OVERFULL) >= 0;
    }

    /// How far the reconciler stops waiting for the scan, because the scan is waiting for memory. No level loses data.
    enum Pressure {
        NONE,
        /// No more files can be read. Changes wait only for the directory walk, see [#areNamesDue].
        FULL,
        /// The directory walk cannot continue either, so independent renames and replaced files stop waiting
        /// for it. A file that was renamed and replaced may be proposed as an edit and a new file, and a change
        /// may overtake files that the walk has not found yet.
        OVERFULL,
        /// The memory is full of renames that depend on each other. A file that was renamed to the previous name of
        /// another file is proposed as an edit of that file.
        DEADLOCKED
    }
}
