package dev.lockstep.base.model;

import java.io.IOException;

/// This node's store is damaged, or was removed from the cluster. The message is one line for the administrator:
/// the cause and the remedy.
public class LostStore extends IOException {
    public LostStore(String line) {
        super(line);
    }

    public LostStore(String line, Throwable cause) {
        super(line, cause);
    }
}
