package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.RelativePath;
import java.util.List;
import java.util.Optional;

/// One record of the journal: the change that a commit made to one entry. The entries inside a moved directory
/// get no records of their own. If one commit creates an entry and removes it again, the entry gets no record
/// either.
///
/// @param by the proposing node and the time of the proposal
/// @param person the user who requested the change through the API; empty if the change was made in a folder or
///     the user is unknown
/// @param path the path after the commit, or the last path of a removed entry
/// @param from the path before the commit; empty if the path did not change
/// @param before the entry before the commit; empty for a new entry
/// @param after the entry after the commit; empty for a removed entry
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
        /// The content changed. The path may have changed too.
        EDITED,
        MOVED,
        /// Only the mode, mtime, owner or group changed.
        ATTRIBUTES,
        /// The entry was created or renamed because of a conflict.
        CONFLICT,
        DELETED,
        /// The entry was removed from the catalog because it is ignored. The nodes keep their files.
        FORGOTTEN,
        /// A machine-generated file lost a conflict, and got no conflict copy.
        DROPPED,
        /// A node reverted a local change instead of replicating the change.
        UNDONE;

        /// Returns whether this record describes a version that exists only in the history. In that case no
        /// entry changed, and `before` holds the version.
        public boolean isLoser() {
            return this == DROPPED || this == UNDONE;
        }
    }

    /// Returns the user who is responsible for the change. For a change through the API, this is the requesting
    /// user. For a file that was written directly in a folder, this is the owner of the file.
    public Optional<String> who() {
        boolean isWritten = what == What.CREATED || what == What.EDITED || what == What.CONFLICT || what.isLoser();
        return Optional.of(
                        person.isEmpty() && isWritten
                                ? entry().attributes().owner()
                                : person.replace(Proposal.REWIND, ""))
                .filter(name -> !name.isEmpty());
    }

    public boolean isRewind() {
        return person.endsWith(Proposal.REWIND);
    }

    /// Estimates the heap usage of the paths in this record, see [RelativePath#weight].
    public int weight() {
        return path.weight() + from.map(RelativePath::weight).orElse(0);
    }

    /// Returns whether a result of `Catalog.View.journal` has reached its size limit. If so, the journal may have
    /// more records to read.
    public static boolean isFull(List<JournalLine> page, int limit) {
        return page.size() >= limit
                || page.stream().mapToLong(JournalLine::weight).sum() >= Limits.LIST_WEIGHT_MAX;
    }

    /// Returns the entry as it is after the commit. For a removed entry, returns the state before the commit.
    public Entry entry() {
        return after.or(() -> before).orElseThrow();
    }
}
