package dev.lockstep.cluster.catalog.records;

/// States whether a commit took effect, and if not, why.
public enum Result {
    /// The commit took effect. Each change has its own outcome.
    APPLIED,
    /// The same proposal already took effect at a lower log index.
    DUPLICATE,
    /// An earlier proposal of the same node is missing. The node sends the missing proposal, and then repeats
    /// this proposal.
    GAP,
    /// The client session of the proposal has ended. Either the proposing node has opened a new session, or
    /// another member has revoked the session.
    STALE_INCARNATION,
    /// This log index was already applied. That happens when the log is replayed after a restart.
    REPEATED,
    /// The bytes are not a valid command. Only the applied index changed.
    UNREADABLE
}
