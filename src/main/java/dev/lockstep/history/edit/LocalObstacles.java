package dev.lockstep.history.edit;

import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// The reasons for which this node could never place a change that the catalog would accept. Any thread; may block.
public interface LocalObstacles {
    /// @param path that the catalog does not have
    /// @return why no entry can be created there; empty if one can
    Optional<String> toCreating(RelativePath path, boolean isDirectory);

    /// @return why the entry cannot be renamed; empty if it can
    Optional<String> toMoving(RelativePath path);
}
