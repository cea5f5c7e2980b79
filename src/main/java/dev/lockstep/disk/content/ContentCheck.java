package dev.lockstep.disk.content;

/// How thoroughly [ContentStore#open] verifies that the bytes it returns match their digest.
public enum ContentCheck {
    /// Verifies nothing, because verifying a large file can take minutes. The caller must compare the digest of
    /// all bytes that it relies on.
    NONE,
    /// Verifies a staged or history file unless it is unchanged since its last verification, and removes the file
    /// if it is damaged. A file in the folder is trusted if its stat data match the folder index.
    STORED_FILES,
    /// Like [#STORED_FILES], but also opens a proposed file that has grown since it was scanned, as log files do.
    /// Such a file probably still begins with the content, so the caller must compare the digest of the bytes
    /// that it reads.
    BY_CALLER,
    /// Reads and hashes the whole content before returning it.
    ALL_BYTES
}
