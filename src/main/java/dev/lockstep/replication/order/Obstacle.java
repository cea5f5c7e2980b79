package dev.lockstep.replication.order;

import dev.lockstep.base.model.RelativePath;

/// The root cause of a delay: a change that is blocked by a problem of its own, rather than by an earlier change.
///
/// @param isSlow whether the change is a single file that takes a long time to read or to transfer
public record Obstacle(RelativePath path, HoldReason reason, boolean isSlow) {
    public Obstacle(RelativePath path, HoldReason reason) {
        this(path, reason, false);
    }
}
