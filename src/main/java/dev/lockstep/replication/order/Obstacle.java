package dev.lockstep.replication.order;

import dev.lockstep.base.model.RelativePath;

/// The root cause of a hold: the change that cannot proceed for a reason of its own.
///
/// @param isSlow whether it is a single file that takes long to read or to transfer
public record Obstacle(RelativePath path, HoldReason reason, boolean isSlow) {
    public Obstacle(RelativePath path, HoldReason reason) {
        this(path, reason, false);
    }
}
