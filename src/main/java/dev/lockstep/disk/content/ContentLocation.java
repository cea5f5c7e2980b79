package dev.lockstep.disk.content;

/// The locations in which [ContentStore#locate] finds a content. The package description shows how a content
/// moves between them.
public enum ContentLocation {
    /// A small content that arrived in the log or was fetched from a peer. It may not be on disk yet.
    MEMORY,
    /// A file in the replicated folder.
    FOLDER,
    /// A file in the directory `staged`.
    STAGED,
    /// A separate file in the directory `history`.
    HISTORY,
    /// The beginning of a longer file in the directory `history`. The revisions of a growing file share that
    /// file.
    HISTORY_PREFIX
}
