package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.ConflictCause;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.naming.ConflictName;
import java.util.Optional;

/// Finds conflict copies that are redundant because their content is already in the history of the original file.
///
/// For example, node 1 changes a file from A to B and then to C. Node 2 concurrently changes the file from A to
/// B, and gets a conflict copy with the content B. That copy is redundant. In contrast, if node 2 goes back to a
/// content that is older than A, the conflict is real.
public final class OutdatedCopies {
    private static final int REVISIONS_MAX = 100;

    private OutdatedCopies() {}

    /// Returns the file on which a conflict occurred, and the revision on which the losing change was based.
    ///
    /// @param put the change that lost the conflict
    /// @param made the conflict copy that was created for the change
    /// @return empty if the copy or the original file has been deleted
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

    /// @return a change that deletes the conflict copy if the copy is redundant; otherwise empty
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

    /// Returns whether the entry is flagged as a conflict copy, or has the name of a conflict copy of `file`. The
    /// flag alone is not enough: if one node deletes a conflict copy while another node edits it, the copy is
    /// recreated without the flag.
    private static boolean isCopy(Entry copy, RelativePath file) {
        Bytes name = copy.name().bytes();
        return copy.isConflictCopy()
                || ConflictName.beginnings(file.name()).stream()
                        .anyMatch(beginning -> name.size() > beginning.size()
                                && name.slice(0, beginning.size()).equals(beginning));
    }
}
