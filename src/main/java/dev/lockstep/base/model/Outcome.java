package dev.lockstep.base.model;

/// The outcome of one change in a proposal.
public sealed interface Outcome {
    /// The change took effect, or the catalog already had the proposed state.
    ///
    /// @param entry the entry that was created, changed or deleted; for a move, the first moved entry
    /// @param revision the entry's new revision
    record Accepted(EntryId entry, Revision revision) implements Outcome {}

    /// The entry already had a newer revision, so the proposed content became a conflict copy.
    record Copied(EntryId copy, Revision revision) implements Outcome {}

    /// Another change won the conflict, and this change has no data that needs to be kept.
    record Overruled(String reason) implements Outcome {}

    /// The change was invalid. Nothing that a user does can cause this outcome.
    record Refused(String reason) implements Outcome {}
}
