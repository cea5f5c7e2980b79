package dev.lockstep.base.model;

/// Decides which side wins when a node's folder differs from the catalog.
public enum Precedence {
    /// The change that comes first in the log wins. The later change becomes a conflict copy.
    LOG,
    /// The local folder wins. A file that is new to this node replaces the cluster's version at the same path.
    OURS,
    /// The catalog wins: local changes are reverted, and the changed files are kept outside the folder.
    THEIRS
}
