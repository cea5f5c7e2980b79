package dev.lockstep.history.edit;

import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// Detects changes that the catalog would accept, but that this node could never write to its folder.
/// Implementations are thread-safe and may block.
public interface LocalObstacles {
    /// @param path a path that does not exist in the catalog
    /// @return the reason why no entry can be created at the path, or empty if there is no obstacle
    Optional<String> toCreating(RelativePath path, boolean isDirectory);

    /// @return the reason why the entry at the path cannot be renamed, or empty if there is no obstacle
    Optional<String> toMoving(RelativePath path);
}
