package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.reconcile.Item;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A version of a file or symlink that a program has finished writing and that has been scanned. The version is
/// tracked until it is committed. Only the control loop uses this class.
public final class ClosedFile {
    final RelativePath path;
    final long sinceNanos;
    Completion first;
    Completion closing;

    /// The observed file; null until the path has been scanned.
    @Nullable
    Item item;

    long seenNanos;
    long queuedNanos;
    Wait wait;

    /// The number of the next flush of the kernel's inotify queue after the file was read. Once that flush has
    /// finished, the events of all earlier changes have arrived. See [EventDrains].
    long drain;

    /// The highest sequence number that the event of an earlier change can have (see [#horizon()]). The value is
    /// [Long#MAX_VALUE] until the inotify queue flush with the number `drain` has finished.
    long horizon = Long.MAX_VALUE;

    /// Whether the file got its name from a rename or link(2), and therefore counts as closed.
    boolean isNamed;

    /// Whether the file is in an ordered directory, where a version keeps its position even if the file is open.
    boolean isOrdered;
    /// Whether this version cannot be proposed, so that a newer one has to be read.
    boolean isAbandoned;
    /// Whether this version waits for unread writes, while the file itself has such writes. See
    /// [CloseOrder#overlaps].
    boolean isOverlapping;
    /// Whether the file was read while it was open, or a skipped version was written to the same file.
    boolean isRepeated;

    boolean isNew;
    boolean isReadAhead;

    /// Whether an event has reported that the file was deleted or renamed.
    boolean hasLeft;

    /// Whether the path is known to contain a newer version than the one that was read.
    boolean isOverwritten;

    /// Whether this version has a pending proposal.
    boolean isProposed;

    /// The wait of a version for earlier files.
    ///
    /// @param isOver whether the ordering rules have been evaluated since the time limit passed
    record Wait(long savedNanos, boolean isOver) {
        /// Returns this wait after an evaluation of the ordering rules.
        Wait evaluatedAt(long nowNanos) {
            return isOver || nowNanos - savedNanos < OrderRules.OVERTAKE_AFTER_NANOS
                    ? this
                    : new Wait(savedNanos, true);
        }
    }

    ClosedFile(RelativePath path, Completion first, Completion closing, long sinceNanos) {
        this.path = path;
        this.first = first;
        this.closing = closing;
        this.sinceNanos = sinceNanos;
        this.queuedNanos = sinceNanos;
        this.wait = new Wait(sinceNanos, false);
    }

    /// Returns a newer version of the file, which continues the wait of this unproposed version.
    ClosedFile replacedBy(Completion newFirst, Completion newClosing) {
        ClosedFile next = new ClosedFile(path, newFirst, newClosing, sinceNanos);
        next.wait = new Wait(savedNanos(), false);
        return next;
    }

    /// Merges two instances that describe the same inode under different names. That happens if a file is renamed
    /// while it waits to be proposed. The later version replaces the earlier version.
    public static ClosedFile ofBothNames(ClosedFile one, ClosedFile other) {
        ClosedFile later = one.closing.isBefore(other.closing) ? other : one;
        later.first = one.first.min(other.first);
        return later;
    }

    public RelativePath path() {
        return path;
    }

    /// Returns the scanned state of the file, as of the last call of [CloseOrder#waiting].
    public Item item() {
        return Objects.requireNonNull(item);
    }

    /// Returns the position, in the order of local changes, of the file's earliest version that has not been
    /// proposed.
    public Completion first() {
        return first;
    }

    /// Returns the position, in the order of local changes, at which the scanned version of the file was closed.
    public Completion closing() {
        return closing;
    }

    /// Returns a sequence number that separates earlier from later changes: a change hint with a higher number
    /// describes a change that was completed after this file. Returns empty while events for earlier changes may
    /// still be in the kernel's queue.
    public OptionalLong horizon() {
        return horizon == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(horizon);
    }

    /// Returns when the node first noticed a version of the file that has not been proposed yet.
    public long sinceNanos() {
        return sinceNanos;
    }

    /// Returns the time from which this version waits for earlier files. See [CloseOrder#take].
    public long savedNanos() {
        return wait.savedNanos();
    }

    /// Returns the time at which the file was taken out of the scan queue. In the latency statistics, this time
    /// is the end of the `read` stage. Returns [#sinceNanos] if the scan was not caused by a write.
    public long queuedNanos() {
        return queuedNanos;
    }

    /// Returns whether the file is in an ordered directory and is still open, or was written to more than once.
    public boolean isWrittenInParts() {
        return isOrdered && !isNamed && isRepeated;
    }

    public boolean isOverlapping() {
        return isOverlapping;
    }

    public boolean isNamed() {
        return isNamed;
    }

    public long seenNanos() {
        return seenNanos;
    }

    /// Returns whether the file is new: the folder index contains neither its inode nor its name.
    public boolean isNew() {
        return isNew;
    }

    /// Returns whether the file was scanned ahead of the queue order, because few files were waiting in its
    /// directory.
    public boolean isReadAhead() {
        return isReadAhead;
    }
}
