package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Content;
import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.base.model.Revision;
import java.util.Optional;

/// One revision in the history of a file or symlink. The record describes a change, and the state in which the
/// change left the entry. Directories have no history.
///
/// @param revision the commit that made the change
/// @param by the proposing node and the time of the proposal
/// @param state the state after the commit; empty for a deletion. An attribute change creates no new revision, so
///     the state includes later attribute changes
/// @param path the old path of a moved entry, the last path of a deleted entry, or the path of a `DROPPED` or
///     `UNDONE` version. The path is empty in all other cases. See [HistoryLimits#PATH_BYTES_MAX] for
///     overlong paths
/// @param superseded the commit that superseded this revision; empty for the current revision of an existing
///     entry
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
        /// The entry was removed from the catalog because it is ignored. The nodes keep their files.
        RELEASED,
        /// A generated file lost a conflict, and got no conflict copy. This version exists only in the history.
        DROPPED,
        /// A node reverted a local change instead of replicating it. This version exists only in the history.
        UNDONE;

        /// Returns whether this version exists only in the history, and never belonged to an entry in the tree.
        public boolean isLoser() {
            return this == DROPPED || this == UNDONE;
        }

        /// Returns whether the entry was removed from the catalog.
        public boolean isEnd() {
            return this == DELETED || this == RELEASED;
        }
    }

    /// The origin of a commit.
    ///
    /// @param node the node that proposed the commit
    /// @param clockMillis the time on that node's clock, in milliseconds since 1970, or 0 if unknown. No decision
    ///     of the catalog depends on this time
    public record Signature(NodeId node, long clockMillis) {}

    /// @param contentRevision the commit that wrote this file content. A move does not change this revision
    public record State(Content content, Attributes attributes, Revision contentRevision, Provenance provenance) {
        public static State of(Entry entry, Provenance provenance) {
            return new State(entry.content(), entry.attributes(), entry.revision(), provenance);
        }
    }

    /// @param by the commit that replaced this version. For the record of a deletion, this is the deleting commit
    ///     itself
    /// @param clockMillis the time of that commit, as in [Signature]
    public record Superseded(Revision by, long clockMillis) {}

    /// Returns whether this version may be only partly written. See [Provenance#isUnfinished].
    public boolean isUnfinished() {
        return state.filter(one -> one.provenance().isUnfinished()).isPresent() && !isDatabase();
    }

    public boolean isDatabase() {
        return state.filter(one -> one.provenance().isDatabase()).isPresent();
    }

    public boolean isDatabaseInUse() {
        return isDatabase() && state.orElseThrow().provenance().isUnfinished();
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
