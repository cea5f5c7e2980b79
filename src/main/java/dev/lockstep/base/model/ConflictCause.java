package dev.lockstep.base.model;

/// Describes the conflict that produced a conflict copy.
///
/// @param file the entry that won the conflict and kept its name
/// @param base the revision that the losing change was based on
public record ConflictCause(EntryId file, Revision base) {}
