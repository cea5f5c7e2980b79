package dev.lockstep.replication.order;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import java.util.Optional;

/// A change that is still to be proposed or placed, with the facts that [OrderRules] need.
///
/// @param subject identifies it for the caller
/// @param place   its path, and the ordered directory above that
/// @param span    when it was completed
/// @param obstacle why it cannot proceed even if no other change is pending
public record PendingChange<K>(
        K subject, ChangeKind kind, Place place, Span span, Pace pace, Optional<Obstacle> obstacle) {

    /// The kind of a change, as far as the order depends on it.
    public enum ChangeKind {
        /// A closed file under a name that was free. It may be the marker of a finished copy.
        NEW_FILE,
        EDIT,
        SYMLINK,
        /// A deletion that may wait. One that frees a needed name, and that of a lock file, are [#OTHER].
        DELETION,
        NEW_DIRECTORY,
        /// Has an order only in an ordered directory.
        OTHER,
        /// A version that was deleted or renamed before it was read or placed. Nothing is to be done for it, but the
        /// changes that were completed while it existed may depend on it.
        SKIPPED,
        /// A file that is open for writing has no order.
        OPEN_FILE;

        boolean isFile() {
            return this == NEW_FILE || this == EDIT;
        }
    }

    /// How the change relates to other traffic.
    public enum Pace {
        USUAL,
        /// A single file that takes long to read or to transfer.
        SLOW,
        /// A file in a quiet directory, while a bulk copy is under way in other ones.
        BESIDE_BULK_COPY
    }

    /// @param ordered   the outermost ordered directory above the path
    /// @param target    of a symlink that leads to a path in the folder
    /// @param oldTarget of the symlink that this one replaces
    public record Place(
            RelativePath path,
            Optional<RelativePath> ordered,
            Optional<RelativePath> target,
            Optional<RelativePath> oldTarget) {
        public Place(RelativePath path, Optional<RelativePath> ordered) {
            this(path, ordered, Optional.empty(), Optional.empty());
        }
    }

    /// @param origin          the node that made the change; empty for this one, and if it is unknown
    /// @param first           the position of the earliest version that this change substitutes for
    /// @param last            the position of its own version
    /// @param sinceNanos      when it began to wait
    /// @param isAfterUnlisted whether its origin may have earlier files that are not pending yet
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
