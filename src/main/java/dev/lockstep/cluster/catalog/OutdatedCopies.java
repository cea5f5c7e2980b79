package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.ConflictCause;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.ConflictMark;
import java.util.Optional;

/// Finds conflict copies that keep nothing: since the base of the conflicting change, another node saved the same
/// content, and a newer one after it. An edit that returned to a content older than its base is a conflict like any
/// other.
public final class OutdatedCopies {
    private static final int REVISIONS_MAX = 100;

    private OutdatedCopies() {}

    /// @param put the change that conflicted
    /// @param made the copy that it became
    /// @return empty if the copy or its file no longer exists
    public static Optional<ConflictCause> cause(Catalog.View view, Change.Put put, EntryId made) {
        Entry copy = view.entry(made);
        if (copy == null) {
            return Optional.empty();
        }
        return put.entry()
                .map(view::entry)
                .or(() -> Optional.ofNullable(
                        view.child(copy.parent(), put.entryPath().name())))
                .map(file -> new ConflictCause(file.id(), put.base()));
    }

    /// @return the deletion of the copy, if it keeps nothing
    public static Optional<Change> deletion(Catalog.View view, ConflictCause cause, EntryId made) {
        Entry copy = view.entry(made);
        RelativePath path = view.path(cause.file());
        if (copy == null || path == null || !isCopy(copy, path)) {
            return Optional.empty();
        }
        boolean isKept = view.history(path, REVISIONS_MAX).stream()
                .filter(record -> record.entry().equals(cause.file()))
                .filter(record -> record.revision().compareTo(cause.base()) > 0)
                .flatMap(record -> record.state().stream())
                .anyMatch(state -> state.content().equals(copy.content()));
        return isKept
                ? Optional.of(new Change.Delete(copy.id(), copy.revision(), view.entryPath(copy.parent(), copy.name())))
                : Optional.empty();
    }

    /// A copy that an edit has revived after its deletion has only the name of one.
    private static boolean isCopy(Entry copy, RelativePath file) {
        Bytes name = copy.name().bytes();
        Bytes beginning = ConflictMark.beginning(file.name());
        return copy.isConflictCopy()
                || (name.size() > beginning.size()
                        && name.slice(0, beginning.size()).equals(beginning));
    }
}
