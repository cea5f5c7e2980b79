package dev.lockstep.base.model;

/// Decides which version wins if a local file differs from the catalog (the cluster's list of files).
public enum Precedence {
    /// The change that comes first in the Raft log wins. The content of the later change is saved as a conflict
    /// copy.
    LOG,
    /// The local folder wins. A local file that this node has not replicated before replaces the cluster's
    /// version at the same path.
    OURS,
    /// The catalog wins: local changes are reverted, and the changed files are kept outside the folder.
    THEIRS
}
