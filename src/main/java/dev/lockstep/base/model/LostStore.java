package dev.lockstep.base.model;

import java.io.IOException;

/// Thrown if this node's state directory is damaged or no longer belongs to a member of the cluster. The message
/// is one line that tells the administrator the cause and the remedy.
public class LostStore extends IOException {
    public LostStore(String line) {
        super(line);
    }

    public LostStore(String line, Throwable cause) {
        super(line, cause);
    }
}
