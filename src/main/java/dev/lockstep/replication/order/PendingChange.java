package dev.lockstep.replication.order;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// A change that still has to be proposed or placed, with the facts that [OrderRules] needs.
///
/// @param subject identifies the change for the caller
/// @param place the path of the change, and the ordered directory that contains it
/// @param span when the change was completed
/// @param obstacle why the change could not proceed even if no other change were pending; empty if it could
public record PendingChange<K>(
        K subject, ChangeKind kind, Place place, Span span, Pace pace, Optional<Obstacle> obstacle) {

    /// The kinds of changes that the ordering rules distinguish.
    public enum ChangeKind {
        /// A closed file under a name that was free before. It may be a marker file that says that a copy is
        /// complete.
        NEW_FILE,
        EDIT,
        SYMLINK,
        /// A deletion that can wait. The deletion of a lock file, and a deletion that frees a name that another
        /// file needs, have the kind [#OTHER] instead.
        DELETION,
        NEW_DIRECTORY,
        /// Any other change, such as new permissions or a renamed directory. It is ordered only in an ordered
        /// directory.
        OTHER,
        /// A version that was deleted or renamed before it was read or placed. The version itself is not
        /// replicated, but the changes that were completed while it existed may depend on it.
        SKIPPED,
        /// A file that is open for writing. It neither waits for other changes nor delays them.
        OPEN_FILE;

        boolean isFile() {
            return this == NEW_FILE || this == EDIT;
        }
    }

    /// Describes how fast the change can proceed, compared with other changes.
    public enum Pace {
        USUAL,
        /// A single file that takes a long time to read or to transfer.
        SLOW,
        /// A file in a directory with few changes, saved while a bulk copy is in progress in other directories.
        BESIDE_BULK_COPY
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

    /// The range of positions that a change covers, from the first skipped version of its file to its own
    /// version.
    ///
    /// @param origin the node that made the change; empty if that is this node or is unknown
    /// @param first the position of the earliest skipped version that this change substitutes for
    /// @param last the position of the change's own version
    /// @param sinceNanos the time at which the change started to wait
    /// @param isAfterUnlisted whether the same node may have earlier files that are not among the pending changes
    ///     yet
    public record Span(
            Optional<NodeId> origin, Completion first, Completion last, long sinceNanos, boolean isAfterUnlisted) {
        public Span between(Completion from, Completion to) {
            return new Span(origin, from, to, sinceNanos, isAfterUnlisted);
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
