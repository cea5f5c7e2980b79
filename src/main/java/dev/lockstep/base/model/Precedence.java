package dev.lockstep.base.model;

/// Decides which side wins when a node's folder differs from the catalog.
public enum Precedence {
    /// The change that comes first in the log wins. The later change becomes a conflict copy.
    LOG,
    /// The local folder wins: a file that the node has not seen before becomes the next revision at its path.
    OURS,
    /// The catalog wins: local changes are reverted, and the changed files are kept outside the folder.
    THEIRS
}
