package dev.lockstep.replication.watch;

import dev.lockstep.base.model.RelativePath;

/// A report that the folder may have changed. Hints can be redundant or get lost, so only a scan determines what
/// has really changed.
public sealed interface Hint {
    /// A single path may have changed.
    record Dirty(RelativePath path, Cause cause) implements Hint {}

    /// A path and everything below it may have changed.
    record DirtySubtree(RelativePath path) implements Hint {}

    /// A file or directory was renamed within the folder.
    record Moved(RelativePath from, RelativePath to) implements Hint {}

    /// Events were lost although every directory was watched, for example because the kernel's queue overflowed.
    record EverythingDirty(String reason) implements Hint {}

    /// Some directories were not watched for a while, so their changes caused no events.
    record Unwatched() implements Hint {}

    /// The folder itself was renamed, deleted or unmounted.
    record RootGone(String reason) implements Hint {}

    /// Returns whether this hint can be dropped because `next`, the hint directly after it, covers the same
    /// change.
    default boolean isReplacedBy(Hint next) {
        return this instanceof Dirty(RelativePath path, Cause cause)
                && next instanceof Dirty(RelativePath nextPath, Cause nextCause)
                && cause.isFollowedBy(nextCause)
                && path.equals(nextPath);
    }

    enum Cause {
        /// A program has closed the file after opening it for writing.
        CLOSED,
        /// A program has written to the file, and has not closed it yet.
        MODIFIED,
        CREATED,
        DELETED,
        ATTRIBUTES,
        MOVED_IN,
        MOVED_OUT;

        /// Returns whether an event with this cause is redundant if the next event for the same path has the
        /// cause `next`.
        private boolean isFollowedBy(Cause next) {
            return this == next
                    || ((this == CREATED || this == MODIFIED) && (next == MODIFIED || next == CLOSED))
                    || (this == ATTRIBUTES && next == CLOSED);
        }
    }
}
