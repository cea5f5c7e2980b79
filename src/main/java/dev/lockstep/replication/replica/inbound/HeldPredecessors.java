package dev.lockstep.replication.replica.inbound;

import dev.lockstep.replication.order.Completion;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.OrderVerdict;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.order.PendingChange.ChangeKind;
import dev.lockstep.replication.order.PendingChange.Pace;
import dev.lockstep.replication.order.PendingChange.Place;
import dev.lockstep.replication.order.PendingChange.Span;
import dev.lockstep.replication.order.Predecessors;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.IncomingChanges;
import dev.lockstep.replication.replica.core.PlacingQueue.QueuedChange;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.RemoteChange.Held;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/// The changes that the last plan has held back, and that the changes of one slice would pass. Log order is stricter
/// than [OrderRules], so the rules are asked only if there are such changes.
final class HeldPredecessors {
    private final IncomingChanges incoming;
    private final Deque<Held> later;
    private final Predecessors earlier = new Predecessors();
    private final boolean hasDeletion;
    private final long nowNanos;
    private boolean isAnyEarlier;

    HeldPredecessors(IncomingChanges incoming, List<Held> held, List<QueuedChange> slice, long nowNanos) {
        this.incoming = incoming;
        this.hasDeletion = slice.stream().anyMatch(change -> change.entry() == null);
        this.later = new ArrayDeque<>(
                held.stream().sorted(Comparator.comparing(this::position)).toList());
        this.nowNanos = nowNanos;
    }

    /// A deletion also waits for the version that substitutes for an earlier one.
    private Completion position(Held held) {
        return hasDeletion ? held.change().span().first() : held.change().span().last();
    }

    /// Returns whether a queued change may be placed now. Call this in log order.
    boolean allow(QueuedChange change, Step step) {
        while (!later.isEmpty() && !change.position().isBefore(position(later.getFirst()))) {
            Held held = later.removeFirst();
            earlier.add(held.change(), held.hold().cause(), nowNanos);
            isAnyEarlier = true;
        }
        return !isAnyEarlier
                || OrderRules.decide(describe(change, step), earlier, nowNanos) instanceof OrderVerdict.Send;
    }

    private PendingChange<Step> describe(QueuedChange change, Step step) {
        RemoteChange.Since since = incoming.since(change.id());
        long sinceNanos = since == null ? nowNanos : since.nanos();
        ChangeKind kind = switch (step) {
            case Step.Create _ when change.hasNewContent() -> ChangeKind.NEW_FILE;
            case Step.Replace _ -> ChangeKind.EDIT;
            case Step.Remove _ -> ChangeKind.DELETION;
            default -> ChangeKind.OTHER;
        };
        return new PendingChange<>(
                step,
                kind,
                new Place(change.path(), Optional.empty()),
                new Span(
                        incoming.origin(change.id()),
                        change.position(),
                        change.position(),
                        sinceNanos,
                        sinceNanos,
                        false),
                Pace.USUAL,
                Optional.empty());
    }
}
