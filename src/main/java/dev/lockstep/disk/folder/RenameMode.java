package dev.lockstep.disk.folder;

/// The effect of a rename on an existing entry at the target. All modes are atomic.
public enum RenameMode {
    /// Replaces the target, like rename(2). A directory is replaced only if it is empty.
    REPLACE(0),
    /// Fails with [Errno#EXISTS] if the target exists.
    NO_REPLACE(1),
    /// Swaps the two entries, which may be of any type. Both entries must exist.
    EXCHANGE(2);

    private final int flags;

    RenameMode(int flags) {
        this.flags = flags;
    }

    int flags() {
        return flags;
    }
}
