package dev.lockstep.disk.content;

/// The places in which [ContentStore#locate] finds a content. The package description shows how a content moves
/// between them.
public enum ContentLocation {
    /// A small content that arrived in the log, and may not be on disk yet.
    MEMORY,
    /// A file in the replicated folder.
    FOLDER,
    /// A file in the directory `staged`.
    STAGED,
    /// A file of its own in the directory `history`.
    HISTORY,
    /// The beginning of a longer file in the directory `history`, which the revisions of a growing file share.
    HISTORY_PREFIX
}
