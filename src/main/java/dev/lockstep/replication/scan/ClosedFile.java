package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.reconcile.Item;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A version of a file or symlink that a program has completed and the scan has seen. It is tracked until it is
/// committed. Only the control loop uses this class.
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

    /// The number of the first drain of the watch that was requested after the file was read.
    long drain;

    /// The value of [#horizon()]; [Long#MAX_VALUE] until the drain has finished.
    long horizon = Long.MAX_VALUE;

    /// Whether the file got its name from a rename or link(2), and therefore counts as closed.
    boolean isNamed;

    boolean isNew;
    boolean isBesideBulkCopy;

    /// Whether an event has reported that the file was deleted or renamed.
    boolean hasLeft;

    /// Whether the path is known to contain a newer version than the one that was read.
    boolean isOverwritten;

    /// Whether this version has a pending proposal.
    boolean isProposed;

    ClosedFile(RelativePath path, Completion first, Completion closing, long sinceNanos) {
        this.path = path;
        this.first = first;
        this.closing = closing;
        this.sinceNanos = sinceNanos;
        this.queuedNanos = sinceNanos;
    }

    /// Merges two objects for the same inode, which exist if the file was renamed while it was waiting. The later
    /// version substitutes for the earlier version.
    public static ClosedFile ofBothNames(ClosedFile one, ClosedFile other) {
        ClosedFile later = one.closing.isBefore(other.closing) ? other : one;
        later.first = one.first.min(other.first);
        return later;
    }

    public RelativePath path() {
        return path;
    }

    /// Returns the file as it was observed at the last call of [CloseOrder#waiting].
    public Item item() {
        return Objects.requireNonNull(item);
    }

    /// Returns the position of the earliest version that has not been proposed yet.
    public Completion first() {
        return first;
    }

    /// Returns the position of the version that was read.
    public Completion closing() {
        return closing;
    }

    /// Returns the highest sequence number of a hint whose change may have been completed before this file.
    /// Returns empty while the events of such changes may still be in the kernel's queue.
    public OptionalLong horizon() {
        return horizon == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(horizon);
    }

    /// Returns the time of the first hint about a version that has not been proposed yet.
    public long sinceNanos() {
        return sinceNanos;
    }

    /// Returns the time at which the latency stage `read` ended for this file, or [#sinceNanos] if it had no such
    /// stage.
    public long queuedNanos() {
        return queuedNanos;
    }

    public long seenNanos() {
        return seenNanos;
    }

    /// Returns whether the folder index has neither this inode nor another file under its name.
    public boolean isNew() {
        return isNew;
    }

    /// Returns whether the file was scanned ahead of the queue order, because few files were waiting in its
    /// directory.
    public boolean isBesideBulkCopy() {
        return isBesideBulkCopy;
    }
}
