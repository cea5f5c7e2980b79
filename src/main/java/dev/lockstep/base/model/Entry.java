package dev.lockstep.base.model;

/// The catalog's record of one file, directory or symlink. The root directory has no entry.
///
/// @param revision the commit that created the entry or last changed the content; the next edit is based on this
///     revision
/// @param changed the commit that last changed the entry in any way: its content, its attributes or its path
/// @param isConflictCopy whether the entry was created or renamed because it lost a conflict
public record Entry(
        EntryId id,
        EntryId parent,
        Name name,
        Content content,
        Attributes attributes,
        Revision revision,
        Revision changed,
        boolean isConflictCopy) {
    public Entry holding(Content newContent, Attributes newAttributes, Revision written, Revision now) {
        return new Entry(id, parent, name, newContent, newAttributes, written, now, isConflictCopy);
    }
}
