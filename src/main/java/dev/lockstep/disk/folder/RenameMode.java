package dev.lockstep.disk.folder;

/// The effect of a rename on an existing entry at the target. All modes are atomic.
public enum RenameMode {
    /// Replaces the target, like rename(2); a directory only if it is empty.
    REPLACE(0),
    /// Fails with [Errno#EXISTS].
    NO_REPLACE(1),
    /// Exchanges the two entries, of any type. Both must exist.
    EXCHANGE(2);

    private final int flags;

    RenameMode(int flags) {
        this.flags = flags;
    }

    int flags() {
        return flags;
    }
}
