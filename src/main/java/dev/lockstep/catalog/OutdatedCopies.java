package dev.lockstep.catalog;

import dev.lockstep.model.Change;
import dev.lockstep.model.Entry;
import dev.lockstep.model.EntryId;
import dev.lockstep.model.RelativePath;
import java.util.Optional;

/// Finds conflict copies that keep nothing: since the base of the conflicting change, another node saved the same
/// content, and a newer one after it. An edit that returned to a content older than its base is a conflict like any
/// other.
public final class OutdatedCopies {
    private static final int REVISIONS_MAX = 100;

    private OutdatedCopies() {}

    /// @param put  the change that conflicted
    /// @param made the copy that it became
    /// @return the deletion of the copy, if it keeps nothing
    public static Optional<Change> deletion(Catalog.View view, Change.Put put, EntryId made) {
        Entry copy = view.entry(made);
        if (copy == null || !copy.isConflictCopy()) {
            return Optional.empty();
        }
        Entry file = put.entry()
                .map(view::entry)
                .orElseGet(() -> view.child(copy.parent(), put.entryPath().name()));
        RelativePath path = file == null ? null : view.path(file.id());
        boolean isKept = path != null
                && view.history(path, REVISIONS_MAX).stream()
                        .filter(record -> record.entry().equals(file.id()))
                        .filter(record -> record.revision().compareTo(put.base()) > 0)
                        .flatMap(record -> record.state().stream())
                        .anyMatch(state -> state.content().equals(copy.content()));
        return isKept
                ? Optional.of(new Change.Delete(copy.id(), copy.revision(), view.entryPath(copy.parent(), copy.name())))
                : Optional.empty();
    }
}
