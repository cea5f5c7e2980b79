package dev.lockstep.base.model;

import java.util.ArrayList;
import java.util.List;

/// The path of an entry in the tree. Contains ids and names of the directories above it, so that they are found
/// after a move and can be created again after a deletion.
///
/// @param ancestors from the directory below the root down to the parent
public record EntryPath(List<Ancestor> ancestors, Name name) {
    public EntryPath {
        ancestors = List.copyOf(ancestors);
    }

    /// One directory above the entry.
    ///
    /// @param id [EntryId#ROOT] while the directory's creation is not committed
    /// @param name when it was observed
    public record Ancestor(EntryId id, Name name) {
        public boolean isKnown() {
            return !id.equals(EntryId.ROOT);
        }
    }

    /// Finds the directories by their names alone, so it does not follow one that is renamed later.
    public static EntryPath byNames(RelativePath path) {
        return new EntryPath(
                path.parent().names().stream()
                        .map(name -> new Ancestor(EntryId.ROOT, name))
                        .toList(),
                path.name());
    }

    /// The path when the entry was observed.
    public RelativePath path() {
        List<Name> names = new ArrayList<>(ancestors.size() + 1);
        for (Ancestor step : ancestors) {
            names.add(step.name());
        }
        names.add(name);
        return new RelativePath(names);
    }
}
