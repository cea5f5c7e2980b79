package dev.lockstep.replication.order;

import dev.lockstep.replication.order.OrderVerdict.Hold;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import java.util.Optional;
import java.util.OptionalLong;

/// The one place that decides whether a change is proposed, or placed, now. A change is held by an obstacle of its own,
/// or by an earlier change that is held:
///
/// | change | waits for | for how long |
/// |---|---|---|
/// | any in an ordered directory | all earlier changes in that directory | without a limit |
/// | a file | the earlier files of its server, except slow ones and a bulk copy elsewhere | 2 s |
/// | a new file | the earlier files in its directory or below, because it may be their marker | without a limit |
/// | a new file | a slow file in its own directory | 60 s |
/// | a symlink | the earlier changes at or below its target | without a limit |
/// | a deletion | the earlier changes in its top-level directory and at the top of the folder | 60 s for a slow file |
///
/// docs/order.md says the same for users. [OrderPass] asks about the changes in their order.
public final class OrderRules {
    /// After so long a file passes earlier ones, unless it may be their marker.
    public static final long PATIENCE_NANOS = 2_000_000_000L;

    /// Outside of ordered directories, only a symlink waits longer for a slow file.
    public static final long SLOW_NANOS_MAX = 60_000_000_000L;

    /// For obstacles that end without an event, and behind a file that may turn out to be slow.
    static final long RECHECK_NANOS = 50_000_000;

    private static final OrderVerdict SEND = new OrderVerdict.Send();

    private OrderRules() {}

    /// @param earlier the held changes that were completed before this one
    public static OrderVerdict decide(PendingChange<?> change, Predecessors earlier, long nowNanos) {
        Obstacle own = change.obstacle().orElse(null);
        // A held change is often left out of the plan, so the order is the better explanation.
        Optional<Hold> hold =
                own == null || own.reason().isOfThePlan() ? byOrder(change, earlier, nowNanos) : Optional.empty();
        if (hold.isPresent()) {
            return hold.get();
        }
        return own == null ? SEND : hold(own.reason(), own, nowNanos);
    }

    // A bulk copy asks about each file many times, so these methods avoid lambdas, which allocate.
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
                // The earlier changes may be unplanned because they need this directory.
                .filter(one -> change.kind() != ChangeKind.NEW_DIRECTORY || one.reason() != HoldReason.NOT_PLANNED);
        return behind(cause, HoldReason.ORDERED_DIRECTORY, nowNanos);
    }

    private static Optional<Hold> inEveryDirectory(PendingChange<?> change, Predecessors earlier, long nowNanos) {
        return switch (change.kind()) {
            case NEW_FILE -> ofNewFile(change, earlier, nowNanos);
            case EDIT -> afterFiles(change, earlier, nowNanos);
            case SYMLINK -> behind(earlier.atTarget(change), HoldReason.LINK_TARGET, nowNanos);
            case DELETION -> afterChanges(change, earlier, nowNanos);
            case NEW_DIRECTORY, OTHER, SKIPPED, OPEN_FILE -> Optional.empty();
        };
    }

    private static Optional<Hold> ofNewFile(PendingChange<?> file, Predecessors earlier, long nowNanos) {
        Optional<Hold> asMarker = behind(earlier.fileAtOrBelowDirectory(file), HoldReason.EARLIER_FILE, nowNanos);
        Optional<Hold> hold = asMarker.isPresent() ? asMarker : afterFiles(file, earlier, nowNanos);
        return hold.isPresent()
                ? hold
                : forAMinute(HoldReason.EARLIER_FILE, file, earlier.slowFileInDirectory(file), nowNanos);
    }

    private static Optional<Hold> afterFiles(PendingChange<?> file, Predecessors earlier, long nowNanos) {
        if (isOverdue(file, nowNanos)) {
            return Optional.empty();
        }
        Optional<Obstacle> cause = earlier.anyFile(file);
        if (cause.isPresent()) {
            Hold hold = hold(HoldReason.EARLIER_FILE, cause.get(), nowNanos);
            long endNanos = file.span().sinceNanos() + PATIENCE_NANOS;
            return Optional.of(
                    hold.retryAt().isPresent()
                            ? hold
                            : new Hold(hold.reason(), OptionalLong.of(endNanos), hold.cause()));
        }
        return file.span().isAfterUnlisted()
                ? Optional.of(hold(HoldReason.UNSCANNED, new Obstacle(file.path(), HoldReason.UNSCANNED), nowNanos))
                : Optional.empty();
    }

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

    private static Hold hold(HoldReason reason, Obstacle cause, long nowNanos) {
        boolean isRechecked = cause.reason().isPolled()
                || (reason != cause.reason() && cause.reason().isTransfer() && !cause.isSlow());
        return new Hold(reason, isRechecked ? OptionalLong.of(nowNanos + RECHECK_NANOS) : OptionalLong.empty(), cause);
    }

    public static boolean isOverdue(PendingChange<?> change, long nowNanos) {
        return nowNanos - change.span().sinceNanos() >= PATIENCE_NANOS;
    }
}
