package dev.lockstep.cluster.catalog;

import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import dev.lockstep.cluster.catalog.records.CatalogName;
import dev.lockstep.cluster.catalog.records.HistoryRecord;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The effect of one change on one file or symlink.
///
/// @param before the entry before the change, or null if the change created the entry. For a version that exists
///     only in the history (`DROPPED` or `UNDONE`), this is the version itself
/// @param path the path before the change; empty for creations and edits
/// @param marks flags that describe how the new content was written; empty if the content did not change
/// @param base the revision on which the new content was based, if any
record HistoryStep(
        EntryId entry,
        HistoryRecord.What what,
        Revision now,
        HistoryRecord.Signature by,
        @Nullable Entry before,
        Optional<RelativePath> path,
        Optional<Set<Change.Mark>> marks,
        Optional<Revision> base) {
    /// Classifies a change for the history.
    ///
    /// @param after the entry after the change, or null if the change removed the entry
    /// @param end the result to return if the change removed the entry
    /// @return empty for a change of a directory or of attributes only, which the history does not record
    static Optional<HistoryRecord.What> what(@Nullable Entry before, @Nullable Entry after, HistoryRecord.What end) {
        Entry any = after == null ? before : after;
        if (any == null || any.content().isDirectory()) {
            return Optional.empty();
        }
        if (after == null) {
            return Optional.of(end);
        }
        boolean wasConflictCopy = before != null && before.isConflictCopy();
        if (after.isConflictCopy() && !wasConflictCopy) {
            return Optional.of(HistoryRecord.What.CONFLICT_COPY);
        }
        if (before == null) {
            return Optional.of(HistoryRecord.What.CREATED);
        }
        if (!before.content().equals(after.content())) {
            return Optional.of(HistoryRecord.What.EDITED);
        }
        return CatalogName.of(before).equals(CatalogName.of(after))
                ? Optional.empty()
                : Optional.of(HistoryRecord.What.MOVED);
    }
}
