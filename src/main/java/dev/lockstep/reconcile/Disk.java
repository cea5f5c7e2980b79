package dev.lockstep.reconcile;

import dev.lockstep.index.DiskName;
import dev.lockstep.index.Inode;
import dev.lockstep.model.RelativePath;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/// The folder as last scanned: without its root.
public interface Disk {
    @Nullable
    Item item(Inode inode);

    @Nullable
    Item at(DiskName diskName);

    Collection<Item> children(Inode directory);

    /// @return null if a directory above is missing
    @Nullable
    RelativePath path(DiskName diskName);

    /// Whether every directory was scanned after its last event. If not, a file that seems to be missing may be
    /// elsewhere, and directories may seem to contain each other: only content, attributes and new names are
    /// planned.
    boolean isComplete();

    /// Like [#isComplete], except that files which were saved may not be read yet.
    boolean areRenamesKnown();
}
