package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Outcome;
import dev.lockstep.base.model.Proposal;
import dev.lockstep.base.model.Receipt;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Records the last applied proposal of one node, so that duplicate proposals can be detected and skipped. This
/// is deduplication by client session (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 6.3).
/// Within each session (*incarnation*) of a node, proposals take effect in sequence and without gaps.
///
/// @param incarnation the number of the node's newest session, or 0 if the node has proposed nothing
/// @param lastSequence the sequence number of the last proposal that took effect in that session
/// @param isRevocable whether other members may revoke that session, see [Session]
public record Operations(long incarnation, long lastSequence, boolean isRevocable) {
    /// The catalog stores the outcomes of this many recent proposals per node.
    static final int WINDOW = 256;

    private static final Operations NONE = new Operations(0, 0, false);

    /// The outcomes of a proposal that took effect.
    ///
    /// @param checksum the checksum of the command, see [Receipt]
    public record Answer(long checksum, List<Outcome> outcomes) {
        public static final Answer NONE = new Answer(Receipt.UNKNOWN, List.of());
    }

    public static Operations of(OrderedStore.Records records, NodeId node) {
        Bytes stored = records.get(Keys.operations(node));
        return stored == null
                ? NONE
                : RecordCodec.stored(
                        "operation number",
                        Wire.Operations.parser(),
                        stored,
                        last -> new Operations(last.getIncarnation(), last.getLastSequence(), last.getIsRevocable()));
    }

    /// @return [Result#APPLIED] if the proposal should be applied; otherwise the reason for skipping it
    public Result judge(OperationId operation) {
        if (operation.incarnation() < incarnation) {
            return Result.STALE_INCARNATION;
        }
        long last = operation.incarnation() == incarnation ? lastSequence : 0;
        if (operation.sequence() <= last) {
            return Result.DUPLICATE;
        }
        return operation.sequence() == last + 1 ? Result.APPLIED : Result.GAP;
    }

    /// @return the stored outcomes of the proposal, or [Answer#NONE] if they are not stored
    public static Answer answer(OrderedStore.Records records, OperationId operation) {
        @Nullable Bytes stored = records.get(Keys.answer(operation.node(), operation.sequence()));
        if (stored == null) {
            return Answer.NONE;
        }
        return RecordCodec.stored("answer", Wire.Answer.parser(), stored, answer -> {
            boolean isMeant =
                    answer.getIncarnation() == operation.incarnation() && answer.getSequence() == operation.sequence();
            return isMeant
                    ? new Answer(
                            answer.getChecksum(),
                            answer.getOutcomesList().stream()
                                    .map(RecordCodec::outcome)
                                    .toList())
                    : Answer.NONE;
        });
    }

    public void write(OrderedStore.Batch batch, Proposal proposal, Answer given) {
        OperationId operation = proposal.operation();
        NodeId node = operation.node();
        Wire.Operations last = Wire.Operations.newBuilder()
                .setIncarnation(operation.incarnation())
                .setLastSequence(operation.sequence())
                .setIsRevocable(operation.incarnation() == incarnation ? isRevocable : proposal.opensSession())
                .build();
        Wire.Answer answer = Wire.Answer.newBuilder()
                .setIncarnation(operation.incarnation())
                .setSequence(operation.sequence())
                .addAllOutcomes(
                        given.outcomes().stream().map(RecordCodec::outcome).toList())
                .setChecksum(given.checksum())
                .build();
        batch.put(Keys.operations(node), Messages.encode(last));
        batch.put(Keys.answer(node, operation.sequence()), Messages.encode(answer));
    }
}
