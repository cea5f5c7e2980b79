package dev.lockstep.base.model;

import java.util.ArrayList;
import java.util.List;

/// The path of an entry, with both the id and the name of each ancestor directory. The id identifies a directory
/// even after a move. The name is needed to recreate a directory that was deleted.
///
/// @param ancestors the directories from the top-level directory down to the parent, without the root
public record EntryPath(List<Ancestor> ancestors, Name name) {
    public EntryPath {
        ancestors = List.copyOf(ancestors);
    }

    /// One ancestor directory of the entry.
    ///
    /// @param id the id of the directory, or [EntryId#ROOT] if the directory is new and not committed yet
    /// @param name the name that the directory had when the entry was scanned
    public record Ancestor(EntryId id, Name name) {
        public boolean isKnown() {
            return !id.equals(EntryId.ROOT);
        }
    }

    /// Returns a path whose ancestor directories have names but no ids. If one of these directories is renamed
    /// later, the path still refers to the old name.
    public static EntryPath byNames(RelativePath path) {
        return new EntryPath(
                path.parent().names().stream()
                        .map(name -> new Ancestor(EntryId.ROOT, name))
                        .toList(),
                path.name());
    }

    /// Returns whether `other` equals [#path].
    public boolean isAt(RelativePath other) {
        if (other.depth() != ancestors.size() + 1 || !other.name().equals(name)) {
            return false;
        }
        for (RelativePath at = other.parent(); !at.isRoot(); at = at.parent()) {
            if (!at.name().equals(ancestors.get(at.depth() - 1).name())) {
                return false;
            }
        }
        return true;
    }

    /// Returns the path that the entry had when it was scanned.
    public RelativePath path() {
        List<Name> names = new ArrayList<>(ancestors.size() + 1);
        for (Ancestor step : ancestors) {
            names.add(step.name());
        }
        names.add(name);
        return new RelativePath(names);
    }
}
