package dev.lockstep.disk.content;

/// The locations in which [ContentStore#locate] can find file data. The package description shows how the data
/// moves between these locations.
public enum ContentLocation {
    /// The in-memory cache of small files, whose data arrived in the Raft log or was fetched from a peer. The
    /// data may not be on disk yet.
    MEMORY,
    /// A file in the replicated folder.
    FOLDER,
    /// A file in the directory `staged`.
    STAGED,
    /// A separate file in the directory `history`.
    HISTORY,
    /// The first part of a longer file in the directory `history`. All revisions of a growing file, such as a log
    /// file, are stored in one shared file.
    HISTORY_PREFIX
}
