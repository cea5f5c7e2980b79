package dev.lockstep.base.model;

/// The outcome of one change in a proposal.
public sealed interface Outcome {
    /// The change took effect, or the catalog had the same state already.
    ///
    /// @param entry the entry that was created, changed or deleted; for a move the first one
    /// @param revision the entry's new revision
    record Accepted(EntryId entry, Revision revision) implements Outcome {}

    /// The entry had a newer revision: the proposed content became a conflict copy.
    record Copied(EntryId copy, Revision revision) implements Outcome {}

    /// Another change won, and nothing of this one has to be kept.
    record Overruled(String reason) implements Outcome {}

    /// The change was invalid. No action of a user leads to this.
    record Refused(String reason) implements Outcome {}
}
