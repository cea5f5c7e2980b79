package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.RelativePath;
import java.util.List;
import java.util.Optional;

/// The change of one entry by a commit. Entries in a moved directory have no lines of their own, nor have entries
/// that the same commit created and removed.
///
/// @param by the proposer and the time
/// @param person who asked for the change through the API; empty if it was made in a folder, or is unknown
/// @param path the path after the commit, or the last path of a removed entry
/// @param from the path before the commit, if it was another one
/// @param before the previous entry; empty for a new one
/// @param after the new entry; empty for a removed one
public record JournalLine(
        long logIndex,
        What what,
        HistoryRecord.Signature by,
        String person,
        RelativePath path,
        Optional<RelativePath> from,
        Optional<Entry> before,
        Optional<Entry> after) {
    public enum What {
        CREATED,
        /// The content changed, and possibly the path.
        EDITED,
        MOVED,
        /// Mode, time, owner or group.
        ATTRIBUTES,
        /// The entry was created or renamed because of a conflict.
        CONFLICT,
        DELETED,
        /// The entry became ignored. It left the catalog, but the nodes keep their files.
        FORGOTTEN,
        /// A generated file lost a conflict.
        DROPPED,
        /// A node that takes no changes has undone one.
        UNDONE;

        /// Whether no entry changed: the line only names a version, in `before`.
        public boolean isLoser() {
            return this == DROPPED || this == UNDONE;
        }
    }

    /// The person behind the change: who asked for it, or else the owner of a file that was written in a folder.
    public Optional<String> who() {
        boolean isWritten = what == What.CREATED || what == What.EDITED || what == What.CONFLICT || what.isLoser();
        return Optional.of(person.isEmpty() && isWritten ? entry().attributes().owner() : person)
                .filter(name -> !name.isEmpty());
    }

    /// See [RelativePath#weight].
    public int weight() {
        return path.weight() + from.map(RelativePath::weight).orElse(0);
    }

    /// Whether more lines may follow those that `Catalog.View.journal` has returned.
    public static boolean isFull(List<JournalLine> page, int limit) {
        return page.size() >= limit
                || page.stream().mapToLong(JournalLine::weight).sum() >= Limits.LIST_WEIGHT_MAX;
    }

    /// The new entry, or the previous one if it was removed.
    public Entry entry() {
        return after.or(() -> before).orElseThrow();
    }
}
