package dev.lockstep.replication.watch;

import dev.lockstep.base.model.RelativePath;

/// A path at which the folder may have changed. The scan decides: hints can be superfluous or missing.
public sealed interface Hint {
    /// One path.
    record Dirty(RelativePath path, Cause cause) implements Hint {}

    /// A path and everything below it.
    record DirtySubtree(RelativePath path) implements Hint {}

    /// An entry was renamed inside the folder.
    record Moved(RelativePath from, RelativePath to) implements Hint {}

    /// Events were lost although every directory was watched.
    record EverythingDirty(String reason) implements Hint {}

    /// Some directories were not watched for a while.
    record Unwatched() implements Hint {}

    /// The folder was moved or removed.
    record RootGone(String reason) implements Hint {}

    /// Whether the hint that directly follows this one makes it redundant.
    default boolean isReplacedBy(Hint next) {
        return this instanceof Dirty(RelativePath path, Cause cause)
                && next instanceof Dirty(RelativePath nextPath, Cause nextCause)
                && cause.isFollowedBy(nextCause)
                && path.equals(nextPath);
    }

    enum Cause {
        /// Closed by a program that could write to it.
        CLOSED,
        /// Written to, and still open.
        MODIFIED,
        CREATED,
        DELETED,
        ATTRIBUTES,
        MOVED_IN,
        MOVED_OUT;

        /// Whether an event of the cause `next` at the same path makes this one redundant.
        private boolean isFollowedBy(Cause next) {
            return this == next
                    || ((this == CREATED || this == MODIFIED) && (next == MODIFIED || next == CLOSED))
                    || (this == ATTRIBUTES && next == CLOSED);
        }
    }
}
