package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Attributes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.disk.index.Inode;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Step;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/// The queue of changes that are ready to be proposed, and wait until the `Proposer` can send another proposal.
/// The changes of one group are sent in the same proposal if they fit. Only the control loop uses this class.
final class QueuedChanges {
    /// The approximate maximum number of files in one proposal.
    private static final int RECORDS_MAX = 256;

    /// After this many proposals with saves, bulk work gets one, so that it is never starved.
    private static final int AHEAD_MAX = 8;

    private final UndecidedChanges undecided;
    private final Deque<Group> ready = new ArrayDeque<>();

    /// The number of proposals in a row that have passed bulk work.
    private int proposalsAhead;

    /// @param facts what the ordering rules know about the files; empty if the group has to keep its place
    /// @param hasOvertaken whether the group has passed bulk work. Such groups get a small proposal of their own
    private record Group(List<Step.ProposedChange> changes, List<PendingChange<Inode>> facts, boolean hasOvertaken) {}

    QueuedChanges(UndecidedChanges undecided) {
        this.undecided = undecided;
    }

    boolean isEmpty() {
        return ready.isEmpty();
    }

    Stream<Step.ProposedChange> changes() {
        return ready.stream().flatMap(group -> group.changes().stream());
    }

    /// Queues a group at the end, or ahead of bulk work as far as [OrderRules] allows.
    void add(List<Step.ProposedChange> group, List<PendingChange<Inode>> known) {
        undecided.open(group);
        List<PendingChange<Inode>> facts = known.size() != group.size() || Lineup.hasMove(group) ? List.of() : known;
        Deque<Group> overtaken = new ArrayDeque<>(0);
        boolean isSave = facts.size() == 1
                && facts.getFirst().kind().isFile()
                && facts.getFirst().pace() != PendingChange.Pace.IN_BULK_COPY
                && (undecided.size() > RECORDS_MAX || facts.getFirst().pace() == PendingChange.Pace.BESIDE_BULK_COPY)
                && proposalsAhead < AHEAD_MAX;
        while (isSave && !ready.isEmpty() && mayOvertake(facts.getFirst(), ready.getLast())) {
            overtaken.addFirst(ready.removeLast());
        }
        ready.addLast(new Group(
                group, facts, isSave && (ready.isEmpty() || ready.getLast().hasOvertaken())));
        ready.addAll(overtaken);
    }

    /// Requests from outside the folder, such as a rewind, have no order relative to local changes.
    private boolean mayOvertake(PendingChange<Inode> change, Group queued) {
        return isRequest(queued)
                || (!queued.facts().isEmpty()
                        && queued.facts().stream().allMatch(one -> OrderRules.mayOvertake(change, one)));
    }

    private boolean isRequest(Group group) {
        return undecided.request(group.changes().getFirst()) != null;
    }

    /// Returns whether the next proposal has only changes that have passed bulk work.
    boolean hasOvertaken() {
        return ready.getFirst().hasOvertaken();
    }

    /// Puts changes back at the head of the queue, because they did not fit into the proposal.
    void putBack(List<Step.ProposedChange> rest) {
        ready.addFirst(new Group(rest, List.of(), false));
    }

    void withdrawAll() {
        while (!ready.isEmpty()) {
            ready.removeFirst().changes().forEach(undecided::withdraw);
        }
    }

    /// Returns whether fewer than `limit` changes are queued, and all of them are light.
    boolean hasOnlyLight(int limit) {
        int changes = 0;
        for (Group group : ready) {
            changes += group.changes().size();
            if (changes >= limit || !isLight(group.changes())) {
                return false;
            }
        }
        return true;
    }

    /// A change is *light* if it deletes one file of the folder or sets its attributes. Such changes cost little
    /// compared with the messages of a commit, so a proposal may hold more of them.
    private static boolean isLight(List<Step.ProposedChange> group) {
        for (Step.ProposedChange one : group) {
            if (one.agreed().size() != 1 || !(one.change() instanceof Change.SetAttributes || Lineup.isDeletion(one))) {
                return false;
            }
        }
        return true;
    }

    /// Removes and returns as many changes as fit into one proposal, assuming paths of normal length.
    ///
    /// @param lightMax the limit for a proposal that has only light changes
    List<Step.ProposedChange> nextBatch(int fittingBytes, int lightMax) {
        List<Step.ProposedChange> batch = new ArrayList<>();
        int contentBytes = 0;
        int records = 0;
        boolean isAhead = hasOvertaken();
        proposalsAhead = isAhead ? proposalsAhead + 1 : 0;
        boolean isLight = true;
        while (!ready.isEmpty() && (isLight || records <= RECORDS_MAX) && (!isAhead || hasOvertaken())) {
            List<Step.ProposedChange> group = ready.getFirst().changes();
            for (Step.ProposedChange proposed : group) {
                contentBytes += contentBytes(proposed);
            }
            isLight &= isLight(group);
            boolean isFull = batch.size() + group.size() > (isLight ? lightMax : Proposal.USUAL_CHANGES_MAX)
                    || contentBytes > fittingBytes;
            if (!batch.isEmpty() && (isFull || !person(group).equals(person(batch)))) {
                break;
            }
            for (Step.ProposedChange proposed : ready.removeFirst().changes()) {
                batch.add(proposed);
                records += proposed.agreed().size();
            }
        }
        return batch;
    }

    /// Returns the user who requested a group of changes, or an empty string. A proposal can name only one user.
    String person(List<Step.ProposedChange> group) {
        Requested requested = undecided.request(group.getFirst());
        return requested == null ? "" : requested.person();
    }

    /// Withdraws all queued local changes, so that they are reconciled again. Call this when a file has changed
    /// since it was scanned. The changes behind that file must not overtake the file's new version.
    void withdrawLocal() {
        List<Group> local = ready.stream().filter(group -> !isRequest(group)).toList();
        ready.removeIf(group -> !isRequest(group));
        local.forEach(group -> group.changes().forEach(undecided::withdraw));
    }

    static int contentBytes(Step.ProposedChange proposed) {
        return switch (proposed.change().first()) {
            case Change.Put put ->
                put.content().inlineBytes() + put.attributes().variableBytes();
            case Change.SetAttributes set ->
                set.group().map(Attributes::listBytes).orElse(0);
            default -> 0;
        };
    }
}
