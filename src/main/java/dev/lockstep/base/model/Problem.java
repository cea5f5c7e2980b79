package dev.lockstep.base.model;

import dev.lockstep.base.failure.ErrorCode;

/// A path that cannot be replicated or cannot be written to the folder, together with the reason.
public record Problem(RelativePath path, ErrorCode code, String reason) {
    public Problem(RelativePath path, String reason) {
        this(path, ErrorCode.OTHER, reason);
    }
}
