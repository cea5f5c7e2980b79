package dev.lockstep.cluster.catalog.records;

/// Whether a commit took effect.
public enum Result {
    /// The commit took effect. Each change has its own outcome.
    APPLIED,
    /// The proposal took effect before, at a lower index.
    DUPLICATE,
    /// An earlier proposal of the node is missing. The node sends that one first, then this one again.
    GAP,
    /// The session of the proposal has ended: its node has opened another one, or a member has revoked it.
    STALE_INCARNATION,
    /// The log index was applied before, as when the log is replayed after a restart.
    REPEATED,
    /// The bytes are not a valid command. Only the applied index changed.
    UNREADABLE
}
