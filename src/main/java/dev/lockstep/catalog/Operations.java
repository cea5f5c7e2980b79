package dev.lockstep.catalog;

import dev.lockstep.model.Bytes;
import dev.lockstep.model.NodeId;
import dev.lockstep.model.OperationId;
import dev.lockstep.model.Outcome;
import dev.lockstep.wire.Messages;
import dev.lockstep.wire.Wire;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Deduplication by client session (Ongaro, "Consensus: Bridging Theory and Practice", 2014, section 6.3), which
/// makes proposals idempotent: the last proposal of a node that took effect. In each incarnation, proposals take
/// effect in sequence, without gaps.
///
/// @param incarnation the newest one; 0 before the first
/// @param lastSequence the last proposal that took effect in it
record Operations(long incarnation, long lastSequence) {
    /// The number of answers stored for each node.
    static final int WINDOW = 256;

    private static final Operations NONE = new Operations(0, 0);

    static Operations of(OrderedStore.Records records, NodeId node) {
        Bytes stored = records.get(Keys.operations(node));
        return stored == null
                ? NONE
                : RecordCodec.stored(
                        "operation number",
                        Wire.Operations.parser(),
                        stored,
                        last -> new Operations(last.getIncarnation(), last.getLastSequence()));
    }

    /// @return [Result#APPLIED] if the proposal is to be applied; otherwise the reason why not
    Result judge(OperationId operation) {
        if (operation.incarnation() < incarnation) {
            return Result.STALE_INCARNATION;
        }
        long last = operation.incarnation() == incarnation ? lastSequence : 0;
        if (operation.sequence() <= last) {
            return Result.DUPLICATE;
        }
        return operation.sequence() == last + 1 ? Result.APPLIED : Result.GAP;
    }

    /// @return an empty list if the answer is no longer stored
    static List<Outcome> answer(OrderedStore.Records records, OperationId operation) {
        @Nullable Bytes stored = records.get(Keys.answer(operation.node(), operation.sequence()));
        if (stored == null) {
            return List.of();
        }
        return RecordCodec.stored("answer", Wire.Answer.parser(), stored, answer -> {
            boolean isMeant =
                    answer.getIncarnation() == operation.incarnation() && answer.getSequence() == operation.sequence();
            return isMeant
                    ? answer.getOutcomesList().stream()
                            .map(RecordCodec::outcome)
                            .toList()
                    : List.of();
        });
    }

    static void write(OrderedStore.Batch batch, OperationId operation, List<Outcome> outcomes) {
        NodeId node = operation.node();
        Wire.Operations last = Wire.Operations.newBuilder()
                .setIncarnation(operation.incarnation())
                .setLastSequence(operation.sequence())
                .build();
        Wire.Answer answer = Wire.Answer.newBuilder()
                .setIncarnation(operation.incarnation())
                .setSequence(operation.sequence())
                .addAllOutcomes(outcomes.stream().map(RecordCodec::outcome).toList())
                .build();
        batch.put(Keys.operations(node), Messages.encode(last));
        batch.put(Keys.answer(node, operation.sequence()), Messages.encode(answer));
    }
}
