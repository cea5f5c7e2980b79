package dev.lockstep.base.model;

import dev.lockstep.base.failure.CodedException;
import dev.lockstep.base.failure.ErrorCode;

/// Thrown if this node's state directory is damaged or no longer belongs to a member of the cluster. The message
/// is one line that tells the administrator the cause and the remedy.
public class LostStore extends CodedException {
    public LostStore(String line) {
        this(ErrorCode.OTHER, line);
    }

    public LostStore(String line, Throwable cause) {
        super(line, cause);
    }

    protected LostStore(ErrorCode code, String line) {
        super(code, line);
    }
}
