package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.model.Change;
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

    /// Puts changes back at the head of the queue, because they did not fit into the proposal.
    void putBack(List<Step.ProposedChange> rest) {
        ready.addFirst(rest);
    }

    void withdrawAll() {
        while (!ready.isEmpty()) {
            ready.removeFirst().forEach(undecided::withdraw);
        }
    }

    /// Removes and returns as many changes as fit into one proposal, assuming paths of normal length.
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

    /// Returns the user who requested a group of changes, or an empty string. A proposal can name only one user.
    String person(List<Step.ProposedChange> group) {
        Requested requested = undecided.request(group.getFirst());
        return requested == null ? "" : requested.person();
    }

    /// Withdraws all queued local changes, so that they are reconciled again. Call this when a file has changed
    /// since it was scanned. The changes behind that file must not overtake the file's new version.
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
                        + put.attributes().extended().encoded().size()
                : 0;
    }
}
