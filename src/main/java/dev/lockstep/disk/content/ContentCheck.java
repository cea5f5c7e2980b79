package dev.lockstep.disk.content;

/// Selects how thoroughly [ContentStore#open] checks the stored bytes against their digest.
public enum ContentCheck {
    /// Verifies nothing, because verifying a large file can take minutes. The caller must hash the bytes and
    /// compare the digest before relying on them.
    NONE,
    /// Verifies a file in the directories `staged` and `history`, and removes the file if it is damaged. The
    /// check is skipped if the file is unchanged since the last check. A file in the replicated folder is trusted
    /// if its stat data match the folder index.
    STORED_FILES,
    /// Like [#STORED_FILES], but also accepts a file in the folder that has grown since it was scanned, such as a
    /// log file. Such a file probably still begins with the requested bytes. The caller must verify the digest of
    /// the bytes that it reads.
    BY_CALLER,
    /// Reads and hashes the whole content before returning it.
    ALL_BYTES
}
