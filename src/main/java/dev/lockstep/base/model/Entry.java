package dev.lockstep.base.model;

/// One path's record in the catalog. The root has none.
///
/// @param revision the commit that created the entry or last changed its content: the base of the next edit
/// @param changed the commit that last changed anything of it: content, attributes or place
/// @param isConflictCopy whether the entry was created or renamed because it lost a conflict
public record Entry(
        EntryId id,
        EntryId parent,
        Name name,
        Content content,
        Attributes attributes,
        Revision revision,
        Revision changed,
        boolean isConflictCopy) {}
