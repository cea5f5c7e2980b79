package dev.lockstep.replication.reconcile;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.DiskName;
import dev.lockstep.disk.index.Inode;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The folder as last scanned: without its root.
public interface Disk {
    @Nullable
    Item item(Inode inode);

    @Nullable
    Item at(DiskName diskName);

    /// Whether a directory has no other children than these.
    boolean holdsOnly(Inode directory, Set<Inode> files);

    /// @return null if a directory above is missing
    @Nullable
    RelativePath path(DiskName diskName);

    /// Whether every directory was scanned after its last event. If not, a file that seems to be missing may be
    /// elsewhere, and directories may seem to contain each other: only content, attributes and new names are
    /// planned.
    boolean isComplete();

    /// Like [#isComplete], except that files which were saved may not be read yet.
    boolean areRenamesKnown();

    /// Whether so many changes wait for the end of the scan that they do not fit into memory. Then those that no
    /// deletion depends on are planned without waiting. A file that was renamed and replaced may be proposed as an
    /// edit and a new file instead, and a link may pass files that are not scanned yet.
    boolean isOverfull();
}
