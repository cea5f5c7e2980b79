package dev.lockstep.replication.order;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// A change that still has to be proposed or written to the folder, with the facts that [OrderRules] needs.
///
/// @param subject identifies the change for the caller
/// @param place the path of the change, and the ordered directory that contains it
/// @param span when the change was completed
/// @param obstacle a problem that blocks the change regardless of other changes; empty if there is none
public record PendingChange<K>(
        K subject, ChangeKind kind, Place place, Span span, Pace pace, Optional<Obstacle> obstacle) {

    /// The kinds of changes that the ordering rules distinguish.
    public enum ChangeKind {
        /// A closed file under a name that was free before. It may be a marker file such as `DONE`, which
        /// announces that other files are complete.
        NEW_FILE,
        EDIT,
        SYMLINK,
        /// A deletion that may be delayed. Two kinds of deletion are urgent and use [#OTHER] instead: deleting a
        /// lock file, and freeing a name that another file needs.
        DELETION,
        NEW_DIRECTORY,
        /// Any other change, such as new permissions or a renamed directory. Such a change waits for earlier
        /// changes only inside an ordered directory.
        OTHER,
        /// A version that was deleted or renamed before this node could read or write it. The version itself is
        /// not replicated, but changes that were made during its lifetime may depend on it.
        SKIPPED,
        /// A log in an ordered directory: a file that was read while it was open, or has grown more than once.
        APPEND,
        /// Any other file that is open for writing. It neither waits for other changes nor delays them.
        OPEN_FILE;

        public boolean isFile() {
            return this == NEW_FILE || this == EDIT;
        }
    }

    /// Describes how fast the change can proceed, compared with other changes.
    public enum Pace {
        USUAL,
        /// A single file that takes a long time to read or to transfer.
        SLOW,
        /// A file in a directory with few changes, saved while a bulk copy is in progress in other directories.
        BESIDE_BULK_COPY,
        /// A file of a bulk copy, see [BulkWork].
        IN_BULK_COPY
    }

    /// The paths that determine which other changes this change waits for.
    ///
    /// @param ordered the outermost ordered directory above the path
    /// @param target the target of a symlink, if the target is in the folder
    /// @param oldTarget the target of the symlink that this symlink replaces
    public record Place(
            RelativePath path,
            Optional<RelativePath> ordered,
            Optional<RelativePath> target,
            Optional<RelativePath> oldTarget) {
        public Place(RelativePath path, Optional<RelativePath> ordered) {
            this(path, ordered, Optional.empty(), Optional.empty());
        }
    }

    /// The range of positions that a change covers. If intermediate versions of the file were skipped, the range
    /// starts at the first skipped version.
    ///
    /// @param origin the node that made the change; empty if that is this node or is unknown
    /// @param first the position of the first skipped version; equal to `last` if no version was skipped
    /// @param last the position of the version that is replicated
    /// @param sinceNanos the time at which the change started to wait
    /// @param savedNanos the time from which [OrderRules#OVERTAKE_AFTER_NANOS] counts. It is later than
    ///     `sinceNanos` if the file was saved again, and the new version has a waiting time of its own
    /// @param isAfterUnlisted whether the same node may have earlier files that are not among the pending changes
    ///     yet
    public record Span(
            Optional<NodeId> origin,
            Completion first,
            Completion last,
            long sinceNanos,
            long savedNanos,
            boolean isAfterUnlisted) {
        public Span between(Completion from, Completion to) {
            return new Span(origin, from, to, sinceNanos, savedNanos, isAfterUnlisted);
        }
    }

    public RelativePath path() {
        return place.path();
    }

    public Optional<RelativePath> ordered() {
        return place.ordered();
    }

    public boolean has(HoldReason reason) {
        return obstacle.isPresent() && obstacle.get().reason() == reason;
    }

    public PendingChange<K> heldBy(HoldReason reason) {
        return heldBy(new Obstacle(path(), reason));
    }

    public PendingChange<K> heldBy(Obstacle cause) {
        return new PendingChange<>(subject, kind, place, span, pace, Optional.of(cause));
    }

    public PendingChange<K> with(Span other) {
        return new PendingChange<>(subject, kind, place, other, pace, obstacle);
    }

    public PendingChange<K> with(Pace other) {
        return new PendingChange<>(subject, kind, place, span, other, obstacle);
    }
}
