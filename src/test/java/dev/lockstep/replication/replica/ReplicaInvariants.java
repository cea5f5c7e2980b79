package dev.lockstep.replication.replica;

import dev.lockstep.base.failpoint.Invariant;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.reconcile.Item;
import dev.lockstep.replication.replica.core.Backlog;
import dev.lockstep.replication.replica.core.DeferredEntries;
import dev.lockstep.replication.replica.core.IncomingChanges;
import dev.lockstep.replication.replica.core.OutgoingChanges;
import dev.lockstep.replication.replica.core.RemoteChange;
import dev.lockstep.replication.replica.core.TurnTaker;
import dev.lockstep.replication.replica.inbound.BacklogWindow;
import dev.lockstep.replication.replica.inbound.CatchUpRuns;
import dev.lockstep.replication.replica.inbound.PlacingRuns;
import dev.lockstep.replication.replica.inbound.Steps;
import dev.lockstep.replication.replica.outbound.OpenProposals;
import dev.lockstep.replication.replica.outbound.ProposalGate;
import dev.lockstep.replication.scan.LocalChange;
import dev.lockstep.replication.scan.LocalChange.Wakeup;
import dev.lockstep.replication.scan.Scans;
import dev.lockstep.replication.scan.observed.Observation;
import java.util.List;
import java.util.Set;

/// The invariants of the control loop, which the simulator checks after every turn. A change that nothing wakes would
/// otherwise be hidden by the next rescan.
public final class ReplicaInvariants {
    private final FolderReplica replica;
    private final Scans scans;
    private final Backlog backlog;
    private final Observation observation;
    private final OutgoingChanges outgoing;
    private final IncomingChanges incoming;

    private ReplicaInvariants(FolderReplica replica) {
        this.replica = replica;
        this.scans = replica.paths().scans();
        this.backlog = replica.paths().trees().backlog();
        this.outgoing = backlog.outgoing();
        this.incoming = backlog.incoming();
        this.observation = outgoing.observation();
    }

    /// @throws IllegalStateException if an invariant is broken
    public static void check(FolderReplica replica) {
        if (!replica.parts().isEmpty()) {
            ReplicaInvariants invariants = new ReplicaInvariants(replica);
            invariants.checkCounters();
            invariants.checkLocalChanges();
            invariants.checkRemoteChanges();
        }
    }

    private <T> T part(Class<T> type) {
        for (TurnTaker part : replica.parts()) {
            if (type.isInstance(part)) {
                return type.cast(part);
            }
        }
        throw new IllegalArgumentException(type + " is no part of the control loop");
    }

    private boolean hasTimer(Class<? extends TurnTaker> type) {
        return part(type).restNanos(0) != TurnTaker.NEVER;
    }

    private void checkCounters() {
        scans.checkInvariants();
        observation.checkInvariants();
        part(OpenProposals.class).checkInvariants();
        Invariant.check(
                outgoing.toCompare().equals(waitingFor(Wakeup.PLAN))
                        && outgoing.parked().equals(waitingFor(Wakeup.ORDER)),
                "the indexes match the states",
                outgoing.toCompare());
    }

    private Set<Inode> waitingFor(Wakeup wakeup) {
        return Set.copyOf(outgoing.files(file -> switch (outgoing.stateOf(file).orElseThrow()) {
            case LocalChange.Held held -> held.wakeup() == wakeup;
            case LocalChange.Scanned() -> wakeup == Wakeup.PLAN;
            default -> false;
        }));
    }

    private void checkLocalChanges() {
        for (Inode file : observation.differing()) {
            Invariant.check(outgoing.stateOf(file).isPresent(), "a changed file has a state", file);
        }
        for (Inode file : outgoing.files(_ -> !backlog.isPlanDue())) {
            LocalChange state = outgoing.stateOf(file).orElseThrow();
            boolean isWoken = switch (state) {
                case LocalChange.Held held ->
                    hasTimer(ProposalGate.class)
                            && (held.wakeup() != Wakeup.OUTCOME
                                    || outgoing.isAwaitingOutcome(file)
                                    || isBeingScanned(file));
                case LocalChange.Proposed() -> outgoing.isAwaitingOutcome(file) || isBeingScanned(file);
                case LocalChange.Scanned() ->
                    !observation.isDiffering(file) || isBeingScanned(file) || isPlanExpected();
                case LocalChange.Missing _, LocalChange.Unscanned _ -> false;
            };
            Invariant.check(isWoken, "something wakes a local change", List.of(file, state));
        }
    }

    private boolean isBeingScanned(Inode file) {
        Item item = observation.item(file);
        RelativePath path = item == null ? null : observation.path(item.diskName());
        return (path == null || item == null || item.content().isDirectory())
                ? scans.size() > 0
                : scans.isPending(path);
    }

    private void checkRemoteChanges() {
        for (EntryId id : incoming.window()) {
            RemoteChange state = incoming.stateOf(id).orElseThrow();
            boolean isWoken = switch (state) {
                case RemoteChange.Suspended.DOWNLOADING -> part(Steps.class).isFetching();
                case RemoteChange.Suspended.NEXT_TURN -> hasTimer(CatchUpRuns.class);
                case RemoteChange.Suspended.QUEUED ->
                    (backlog.isPlanDue() || part(Steps.class).isFetching() || hasTimer(PlacingRuns.class))
                            && backlog.queue().size() > 0;
                case RemoteChange.Ready _, RemoteChange.Held _ -> isPlanExpected() || scans.size() > 0;
                case DeferredEntries.Deferred _ -> false;
            };
            Invariant.check(isWoken, "something wakes a remote change", List.of(id, state));
        }
    }

    /// Returns whether a timer is set or work is in progress that ends with a plan.
    private boolean isPlanExpected() {
        return backlog.isPlanDue()
                || !backlog.isComplete()
                || !observation.isComplete()
                || hasTimer(ProposalGate.class)
                || hasTimer(Steps.class)
                || hasTimer(PlacingRuns.class)
                || hasTimer(BacklogWindow.class)
                || (hasTimer(Planning.class) && part(Planning.class).hasSkippedDeletions())
                || part(Steps.class).isFetching()
                || part(OpenProposals.class).pending() > 0;
    }
}
