package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import java.util.Optional;

/// One revision in the history of a file or symlink: the change by a commit, and the state until the next one.
/// Directories have no history.
///
/// @param revision the commit
/// @param by the proposer and the time
/// @param state the state after the commit, with the last attributes before the next one; empty for a deletion
/// @param path the old path of a moved entry, the last path of a deleted one, the path of a loser; otherwise empty.
///     Also empty if it is longer than [HistoryLimits#PATH_BYTES_MAX]
/// @param superseded the next commit; empty for the current revision of an existing entry
public record HistoryRecord(
        EntryId entry,
        Revision revision,
        What what,
        Signature by,
        Optional<State> state,
        Optional<RelativePath> path,
        Optional<Superseded> superseded) {

    /// The kind of change.
    public enum What {
        CREATED,
        EDITED,
        MOVED,
        /// The entry was created or renamed because of a conflict.
        CONFLICT_COPY,
        DELETED,
        /// The entry became ignored. It left the catalog, but the nodes keep their files.
        RELEASED,
        /// A generated file lost a conflict. No entry ever held this version.
        DROPPED,
        /// A node that takes no changes has undone this version. No entry ever held it.
        UNDONE;

        /// Whether the version is in the history only.
        public boolean isLoser() {
            return this == DROPPED || this == UNDONE;
        }

        /// Whether the entry left the catalog.
        public boolean isEnd() {
            return this == DELETED || this == RELEASED;
        }
    }

    /// @param node the proposer of the commit
    /// @param clockMillis the proposer's clock, in milliseconds since 1970; 0 if unknown. The catalog decides
    ///     nothing by it
    public record Signature(NodeId node, long clockMillis) {}

    /// @param contentRevision the commit that created the content; a move keeps it
    public record State(Content content, Attributes attributes, Revision contentRevision, Provenance provenance) {
        public static State of(Entry entry, Provenance provenance) {
            return new State(entry.content(), entry.attributes(), entry.revision(), provenance);
        }
    }

    /// @param by the commit that superseded the record; for a deletion, the deletion itself
    /// @param clockMillis as in [Signature]
    public record Superseded(Revision by, long clockMillis) {}

    /// See [Provenance#isUnfinished].
    public boolean isUnfinished() {
        return state.filter(one -> one.provenance().isUnfinished()).isPresent();
    }

    public boolean isLoser() {
        return what.isLoser();
    }

    public boolean isDeletion() {
        return what == What.DELETED;
    }

    public boolean isCurrent() {
        return superseded.isEmpty();
    }
}
