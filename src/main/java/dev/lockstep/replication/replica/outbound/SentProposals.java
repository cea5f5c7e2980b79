package dev.lockstep.replication.replica.outbound;

import dev.lockstep.base.failpoint.FailPoint;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Change;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.Limits;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.disk.index.ProposalRecord;
import dev.lockstep.replication.kind.FileKinds;
import dev.lockstep.replication.propose.Proposer;
import dev.lockstep.replication.reconcile.Step;
import dev.lockstep.replication.replica.core.FolderTrees;
import dev.lockstep.replication.replica.core.StageTimes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.stream.Stream;

/// Turns batches of changes into proposals, and remembers the proposals that are in flight. Each proposal is
/// stored in the folder index before it is sent, so that the node can look up the outcome after a restart. Only
/// the control loop uses this class.
final class SentProposals {
    private final FolderTrees trees;
    private final Proposer proposer;
    private final ProposedContents contents;
    private final QueuedChanges queued;
    private final UndecidedChanges undecided;
    private final StageTimes times;
    private final FileKinds kinds;
    private final Map<OperationId, Sent> sent = new LinkedHashMap<>();

    /// @param nanos the time at which the proposal was first sent
    record Sent(Receipt receipt, List<Step.ProposedChange> changes, long nanos) {}

    SentProposals(
            FolderTrees trees,
            Proposer proposer,
            ProposedContents contents,
            QueuedChanges queued,
            UndecidedChanges undecided,
            StageTimes times,
            FileKinds kinds) {
        this.kinds = kinds;
        this.trees = trees;
        this.proposer = proposer;
        this.contents = contents;
        this.queued = queued;
        this.undecided = undecided;
        this.times = times;
    }

    boolean isEmpty() {
        return sent.isEmpty();
    }

    Stream<Step.ProposedChange> changes() {
        return sent.values().stream().flatMap(proposal -> proposal.changes().stream());
    }

    /// Returns the number of changes in flight. A long proposal of light changes counts like a usual full one.
    int weight() {
        return sent.values().stream()
                .mapToInt(proposal -> Math.min(proposal.changes().size(), Proposal.USUAL_CHANGES_MAX))
                .sum();
    }

    /// Returns the number of changes in flight that [#weight] leaves out.
    int surplus() {
        int surplus = 0;
        for (Sent proposal : sent.values()) {
            surplus += Math.max(0, proposal.changes().size() - Proposal.USUAL_CHANGES_MAX);
        }
        return surplus;
    }

    /// Returns the operation ids of the proposals in flight, oldest first.
    List<OperationId> operations() {
        return List.copyOf(sent.keySet());
    }

    Sent remove(OperationId operation) {
        return Objects.requireNonNull(sent.remove(operation));
    }

    void send(List<Step.ProposedChange> changes) {
        List<Step.ProposedChange> batch = new ArrayList<>();
        SequencedMap<Digest, Bytes> carried = new LinkedHashMap<>();
        boolean isBroken = false;
        for (Step.ProposedChange proposed : changes) {
            Requested request = undecided.request(proposed);
            List<Bytes> content = request != null
                    ? request.bytes().stream().toList()
                    : isBroken ? null : contents.takeInline(proposed);
            if (content == null) {
                isBroken = true;
                undecided.withdraw(proposed);
            } else {
                batch.add(proposed);
                content.forEach(bytes -> carried.putIfAbsent(Digest.of(bytes), bytes));
            }
        }
        if (isBroken) {
            queued.withdrawLocal();
        }
        if (batch.isEmpty()) {
            return;
        }
        OperationId operation = proposer.next();
        List<Bytes> sentContents = List.copyOf(carried.values());
        Bytes command = proposer.command(
                operation,
                batch.stream().map(Step.ProposedChange::change).toList(),
                sentContents,
                queued.person(batch));
        if (command.size() > Limits.COMMAND_BYTES_MAX) {
            // The Raft log would never accept a command of this size, so send fewer changes.
            sendLess(batch);
            return;
        }
        Receipt receipt = Receipt.of(operation, command);
        trees.index()
                .propose(new ProposalRecord(
                        receipt, batch.stream().map(Outcomes::part).toList()));
        if (batch.stream().anyMatch(this::isFlushedByPrograms)) {
            // If a power loss made this node forget such a content, the file's next one would conflict with it.
            trees.index().sync();
        }
        sent.put(operation, new Sent(receipt, batch, times.nowNanos()));
        trees.catalog().sent().add(operation, sentContents);
        FailPoint.PROPOSING_RECORDED.pass();
        proposer.propose(receipt, command);
    }

    private boolean isFlushedByPrograms(Step.ProposedChange proposed) {
        return !proposed.isContentInFile()
                || proposed.agreed().stream()
                        .filter(_ -> proposed.change() instanceof Change.Put)
                        .anyMatch(file -> Optional.ofNullable(trees.locations().path(file.diskName()))
                                .filter(path -> kinds.hasFlushed(path, file.stamp()))
                                .isPresent());
    }

    private void sendLess(List<Step.ProposedChange> batch) {
        if (batch.size() == 1) {
            undecided.refuse(batch.getFirst());
            return;
        }
        int half = batch.size() / 2;
        queued.putBack(batch.subList(half, batch.size()));
        send(batch.subList(0, half));
    }
}
