package dev.lockstep.base.model;

/// Who wins where a node's folder differs from the catalog.
public enum Precedence {
    /// The first change in the log. The other one becomes a conflict copy.
    LOG,
    /// This folder: a file that the node has not seen before becomes the next revision at its path.
    OURS,
    /// The catalog: changes in this folder are undone, and the files are kept outside of it.
    THEIRS
}
