package dev.lockstep.base.model;

/// The origin of a conflict copy.
///
/// @param file the entry that has kept the name
/// @param base the revision that the conflicting change was based on
public record ConflictCause(EntryId file, Revision base) {}
