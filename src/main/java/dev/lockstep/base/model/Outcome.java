package dev.lockstep.base.model;

/// The outcome of one change in a proposal.
public sealed interface Outcome {
    /// The change took effect, or the catalog already had the proposed state.
    ///
    /// @param entry the entry that was created, changed or deleted; for a move, the first moved entry
    /// @param revision the entry's new revision
    record Accepted(EntryId entry, Revision revision) implements Outcome {}

    /// The change lost a conflict because the entry already had a newer revision. The proposed content was stored
    /// as a conflict copy.
    record Copied(EntryId copy, Revision revision) implements Outcome {}

    /// The change lost a conflict and was dropped. No conflict copy was made, because the change has no data
    /// worth keeping.
    record Overruled(String reason) implements Outcome {}

    /// The change was rejected as invalid. No user action can cause this outcome.
    record Refused(String reason) implements Outcome {}
}
