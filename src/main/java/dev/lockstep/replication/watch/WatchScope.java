package dev.lockstep.replication.watch;

import dev.lockstep.base.model.RelativePath;

/// Decides which directories need no watch. Thread-safe.
public interface WatchScope {
    /// Returns whether nothing in or below the directory is replicated. If the answer changes for another reason
    /// than a rename, [FolderWatch#refresh] has to be called.
    boolean excludes(RelativePath directory);

    /// Returns whether renaming a directory can change which directories below it are excluded.
    default boolean dependsOn(RelativePath from, RelativePath to) {
        return false;
    }
}
