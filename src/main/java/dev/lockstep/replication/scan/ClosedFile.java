package dev.lockstep.replication.scan;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.reconcile.Item;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/// A file or symlink that a program has completed and the scan has compared, until that version is committed. Owned by
/// the control loop.
public final class ClosedFile {
    final RelativePath path;
    final long sinceNanos;
    Completion first;
    Completion closing;

    /// Null until the path is compared.
    @Nullable
    Item item;

    long seenNanos;
    long queuedNanos;

    /// The first drain of the watch that was requested after the file was read.
    long drain;

    /// No file of a later hint was closed before this one; [Long#MAX_VALUE] until that drain has ended.
    long horizon = Long.MAX_VALUE;

    /// See [ScanQueue.Queued].
    boolean isNamed;

    boolean isNew;
    boolean isBesideBulkCopy;

    /// Whether an event has said that the file was deleted or renamed.
    boolean hasLeft;

    /// Whether the path was seen to have another version.
    boolean isOverwritten;

    /// Whether the proposal of this version is under way.
    boolean isProposed;

    ClosedFile(RelativePath path, Completion first, Completion closing, long sinceNanos) {
        this.path = path;
        this.first = first;
        this.closing = closing;
        this.sinceNanos = sinceNanos;
        this.queuedNanos = sinceNanos;
    }

    /// A file that was renamed while it waited is there twice. The later version substitutes for the earlier one.
    public static ClosedFile ofBothNames(ClosedFile one, ClosedFile other) {
        ClosedFile later = one.closing.isBefore(other.closing) ? other : one;
        later.first = one.first.min(other.first);
        return later;
    }

    public RelativePath path() {
        return path;
    }

    /// As observed at the last call of [CloseOrder#waiting].
    public Item item() {
        return Objects.requireNonNull(item);
    }

    /// The position of the earliest version that is not proposed yet.
    public Completion first() {
        return first;
    }

    /// The position of the version that was read.
    public Completion closing() {
        return closing;
    }

    /// No change of a later hint was completed before this one; empty while such hints may still be in the kernel.
    public OptionalLong horizon() {
        return horizon == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(horizon);
    }

    /// The time of the first hint about a version that is not proposed yet.
    public long sinceNanos() {
        return sinceNanos;
    }

    /// When the stage `read` of the file ended; without one, [#sinceNanos].
    public long queuedNanos() {
        return queuedNanos;
    }

    public long seenNanos() {
        return seenNanos;
    }

    /// Whether the index has neither the file nor its name.
    public boolean isNew() {
        return isNew;
    }

    /// Whether it was compared ahead of its turn, because few files wait in its directory.
    public boolean isBesideBulkCopy() {
        return isBesideBulkCopy;
    }
}
