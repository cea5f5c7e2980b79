package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
import dev.lockstep.replication.reconcile.Step;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/// The changes that may be proposed and wait for the [Proposer] to have capacity, in order. The changes of one group
/// go into the same proposal if they fit. Only the control loop uses this class.
final class QueuedChanges {
    /// The approximate maximum number of files in one proposal.
    private static final int RECORDS_MAX = 256;

    private final UndecidedChanges undecided;
    private final Deque<List<Step.ProposedChange>> ready = new ArrayDeque<>();

    QueuedChanges(UndecidedChanges undecided) {
        this.undecided = undecided;
    }

    boolean isEmpty() {
        return ready.isEmpty();
    }

    Stream<Step.ProposedChange> changes() {
        return ready.stream().flatMap(List::stream);
    }

    void add(List<Step.ProposedChange> group) {
        undecided.open(group);
        ready.addLast(group);
    }

    /// Returns a part of a batch that was too large to the head of the queue.
    void putBack(List<Step.ProposedChange> rest) {
        ready.addFirst(rest);
    }

    void withdrawAll() {
        while (!ready.isEmpty()) {
            ready.removeFirst().forEach(undecided::withdraw);
        }
    }

    /// As many changes as fit into one proposal if their names are not unusually long.
    List<Step.ProposedChange> nextBatch(int fittingBytes, int changesMax) {
        List<Step.ProposedChange> batch = new ArrayList<>();
        int contentBytes = 0;
        int records = 0;
        while (!ready.isEmpty() && records <= RECORDS_MAX) {
            List<Step.ProposedChange> group = ready.getFirst();
            for (Step.ProposedChange proposed : group) {
                contentBytes += contentBytes(proposed);
            }
            boolean isFull = batch.size() + group.size() > changesMax || contentBytes > fittingBytes;
            if (!batch.isEmpty() && (isFull || !person(group).equals(person(batch)))) {
                break;
            }
            for (Step.ProposedChange proposed : ready.removeFirst()) {
                batch.add(proposed);
                records += proposed.agreed().size();
            }
        }
        return batch;
    }

    /// All changes of one proposal are of the same person.
    String person(List<Step.ProposedChange> group) {
        Requested requested = undecided.request(group.getFirst());
        return requested == null ? "" : requested.person();
    }

    /// A file has changed since its scan. The changes after it must not pass its next version, so they are planned
    /// again.
    void withdrawLocal() {
        List<List<Step.ProposedChange>> local = ready.stream()
                .filter(group -> undecided.request(group.getFirst()) == null)
                .toList();
        ready.removeIf(group -> undecided.request(group.getFirst()) == null);
        local.forEach(group -> group.forEach(undecided::withdraw));
    }

    static int contentBytes(Step.ProposedChange proposed) {
        return proposed.change().first() instanceof Change.Put put
                ? put.content().inlineBytes()
                : 0;
    }
}
