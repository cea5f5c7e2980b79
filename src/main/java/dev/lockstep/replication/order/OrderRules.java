package dev.lockstep.replication.order;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.order.OrderVerdict.Hold;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import java.util.Optional;
import java.util.OptionalLong;

/// Decides whether a change is proposed or written to the folder now, or is held back. No other class makes this
/// decision.
///
/// Careful programs write new data first, then switch a name to point to it, and delete the old data last. Other
/// servers have to see these steps in the same order. A strict order for the whole folder would achieve that, but
/// one large file would then delay every save. Each kind of change therefore waits only for the earlier changes
/// that it is likely to depend on:
///
/// | change | waits for | maximum wait |
/// |---|---|---|
/// | any change in an ordered directory | all earlier changes in that directory | unlimited |
/// | any file | earlier files from its server, except slow files and a bulk copy elsewhere | 2 s |
/// | a new file | earlier files in or below its directory, except slow files | unlimited |
/// | a new file | an earlier slow file in its own directory | 60 s |
/// | a symlink | earlier changes at or below its target | unlimited |
/// | a deletion | earlier changes in its top-level directory or at the top level | 60 s for a slow file |
///
/// A *slow file* is a single file that takes a long time to read or to transfer. Holding back a change never
/// discards it. A local change stays in the folder, a committed change stays in the backlog, and both are checked
/// again later.
///
/// [OrderPass] calls this class for each change in order. docs/order.md describes the same rules for users.
public final class OrderRules {
    /// How long a file waits for earlier files before it overtakes them. A new file waits longer for files in or
    /// below its own directory, because the new file may be a marker such as `DONE` that declares those files
    /// complete.
    public static final long OVERTAKE_AFTER_NANOS = 2_000_000_000L;

    /// How long a new file or a deletion waits for a slow file. Only symlinks and the changes in ordered
    /// directories wait longer.
    public static final long SLOW_NANOS_MAX = 60_000_000_000L;

    /// How often a held-back change is checked again if no event will announce the end of its delay. A change
    /// that waits for a file transfer is polled too, because the transfer may turn out to be slow.
    static final long RECHECK_NANOS = 50_000_000;

    private static final OrderVerdict SEND = new OrderVerdict.Send();

    private OrderRules() {}

    /// Decides whether one change may proceed. The change is held back if it has a problem of its own, or if it
    /// has to wait for an earlier change that is held back.
    ///
    /// @param earlier the earlier changes that are held back
    public static OrderVerdict decide(PendingChange<?> change, Predecessors earlier, long nowNanos) {
        Obstacle own = change.obstacle().orElse(null);
        // A change is often missing from the reconciliation plan only because it waits for an earlier change.
        // Check for that first, because it is the more useful reason to report.
        Optional<Hold> hold =
                own == null || own.reason().meansNoStep() ? byOrder(change, earlier, nowNanos) : Optional.empty();
        if (hold.isPresent()) {
            return hold.get();
        }
        return own == null ? SEND : hold(own.reason(), own, nowNanos);
    }

    // The following methods run many times for each file of a bulk copy, so they avoid lambdas, which allocate
    // memory.

    /// Returns the reason why the change has to wait for earlier changes, or empty if the change may proceed.
    ///
    /// In an ordered directory, a change waits for every earlier change without a time limit, because a
    /// repository such as `.git` can be unusable if any change arrives too early. An open file has no position
    /// until it has been read.
    ///
    /// The remaining rules apply in every directory. A symlink waits for its target without a time limit. Until
    /// then, programs keep using the old target, which is better than an incomplete new target. The methods
    /// below explain the rules for files and deletions. Other kinds of changes do not wait.
    private static Optional<Hold> byOrder(PendingChange<?> change, Predecessors earlier, long nowNanos) {
        if (earlier.isEmpty() && !change.span().isAfterUnlisted()) {
            return Optional.empty();
        }
        Optional<Hold> hold = inOrderedDirectory(change, earlier, nowNanos);
        return hold.isPresent() ? hold : inEveryDirectory(change, earlier, nowNanos);
    }

    private static Optional<Hold> inOrderedDirectory(PendingChange<?> change, Predecessors earlier, long nowNanos) {
        if (change.ordered().isEmpty() || change.kind() == ChangeKind.OPEN_FILE) {
            return Optional.empty();
        }
        Optional<Obstacle> cause = earlier.inOrderedDirectory(change.ordered().get())
                // The earlier change may be blocked because it needs this new directory. Making the directory
                // wait would then cause a deadlock.
                .filter(one -> change.kind() != ChangeKind.NEW_DIRECTORY || one.reason() != HoldReason.NOT_PLANNED);
        return behind(cause, HoldReason.ORDERED_DIRECTORY, nowNanos);
    }

    private static Optional<Hold> inEveryDirectory(PendingChange<?> change, Predecessors earlier, long nowNanos) {
        return switch (change.kind()) {
            case NEW_FILE -> ofNewFile(change, earlier, nowNanos);
            case EDIT -> afterFiles(change, earlier, nowNanos);
            case SYMLINK -> behind(earlier.atTarget(change), HoldReason.LINK_TARGET, nowNanos);
            case DELETION -> afterChanges(change, earlier, nowNanos);
            case NEW_DIRECTORY, OTHER, SKIPPED, APPEND, OPEN_FILE -> Optional.empty();
        };
    }

    /// Decides whether a new file has to wait. The file may be a marker such as `DONE` that declares earlier
    /// files to be complete.
    ///
    /// A marker is written next to or above its files, so the new file waits without a limit for earlier files in
    /// or below its directory. Slow files are an exception, because one large download would otherwise block
    /// every new file above it. The new file waits 60 s for a slow file in its own directory, and not at all for
    /// a slow file in a subdirectory.
    private static Optional<Hold> ofNewFile(PendingChange<?> file, Predecessors earlier, long nowNanos) {
        Optional<Hold> asMarker = behind(earlier.fileAtOrBelowDirectory(file), HoldReason.EARLIER_FILE, nowNanos);
        Optional<Hold> hold = asMarker.isPresent() ? asMarker : afterFiles(file, earlier, nowNanos);
        return hold.isPresent()
                ? hold
                : forAMinute(HoldReason.EARLIER_FILE, file, earlier.slowFileInDirectory(file), nowNanos);
    }

    /// Makes a new or edited file wait up to 2 s for any earlier file from the same server. This keeps files that
    /// were saved in quick succession in order, such as a video segment and the playlist that lists it. The time
    /// limit prevents unrelated files from delaying each other for long.
    ///
    /// The file also waits if this node may not have discovered all earlier files yet.
    private static Optional<Hold> afterFiles(PendingChange<?> file, Predecessors earlier, long nowNanos) {
        if (isOverdue(file, nowNanos)) {
            return Optional.empty();
        }
        Optional<Obstacle> cause = earlier.anyFile(file);
        if (cause.isPresent()) {
            Hold hold = hold(HoldReason.EARLIER_FILE, cause.get(), nowNanos);
            long endNanos = file.span().savedNanos() + OVERTAKE_AFTER_NANOS;
            return Optional.of(
                    hold.retryAt().isPresent()
                            ? hold
                            : new Hold(hold.reason(), OptionalLong.of(endNanos), hold.cause()));
        }
        return file.span().isAfterUnlisted()
                ? Optional.of(hold(HoldReason.UNSCANNED, new Obstacle(file.path(), HoldReason.UNSCANNED), nowNanos))
                : Optional.empty();
    }

    /// Makes a deletion wait for earlier changes, because the deleted data may be needed until those changes have
    /// arrived. For example, `git gc` deletes loose objects only after it has written the pack file that contains
    /// them.
    ///
    /// Deleting late only costs disk space, so there is normally no time limit. A deletion waits at most 60 s for
    /// a slow file.
    private static Optional<Hold> afterChanges(PendingChange<?> deletion, Predecessors earlier, long nowNanos) {
        Optional<Hold> hold = behind(earlier.changeBefore(deletion), HoldReason.EARLIER_CHANGE, nowNanos);
        return hold.isPresent()
                ? hold
                : forAMinute(HoldReason.EARLIER_CHANGE, deletion, earlier.slowFileBefore(deletion), nowNanos);
    }

    private static Optional<Hold> behind(Optional<Obstacle> cause, HoldReason reason, long nowNanos) {
        return cause.isPresent() ? Optional.of(hold(reason, cause.get(), nowNanos)) : Optional.empty();
    }

    private static Optional<Hold> forAMinute(
            HoldReason reason, PendingChange<?> change, Optional<Obstacle> slow, long nowNanos) {
        long endNanos = change.span().sinceNanos() + SLOW_NANOS_MAX;
        return slow.isPresent() && endNanos - nowNanos > 0
                ? Optional.of(new Hold(reason, OptionalLong.of(endNanos), slow.get()))
                : Optional.empty();
    }

    /// Creates the verdict that a change has to wait. The verdict includes a retry time if the change has to be
    /// polled.
    private static Hold hold(HoldReason reason, Obstacle cause, long nowNanos) {
        boolean isRechecked = cause.reason().isPolled()
                || (reason != cause.reason() && cause.reason().isTransfer() && !cause.isSlow());
        return new Hold(reason, isRechecked ? OptionalLong.of(nowNanos + RECHECK_NANOS) : OptionalLong.empty(), cause);
    }

    /// Decides whether a change may be sent ahead of another one that is already waiting for its proposal. Both
    /// may proceed, and neither is a rename.
    public static boolean mayOvertake(PendingChange<?> change, PendingChange<?> queued) {
        RelativePath directory = change.path().parent();
        boolean isRelated = change.path().startsWith(queued.path())
                || (change.kind() == ChangeKind.NEW_FILE
                        ? queued.path().startsWith(directory)
                        : queued.path().parent().equals(directory));
        return change.kind().isFile()
                && change.ordered().isEmpty()
                && !isRelated
                && (queued.kind().isFile()
                        ? change.pace() == PendingChange.Pace.BESIDE_BULK_COPY
                                && queued.pace() == PendingChange.Pace.IN_BULK_COPY
                        : queued.kind() != ChangeKind.SYMLINK);
    }

    /// Returns whether the change has been waiting for at least [#OVERTAKE_AFTER_NANOS].
    public static boolean isOverdue(PendingChange<?> change, long nowNanos) {
        return nowNanos - change.span().savedNanos() >= OVERTAKE_AFTER_NANOS;
    }
}
