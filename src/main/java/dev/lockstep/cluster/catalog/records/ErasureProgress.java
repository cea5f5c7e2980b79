package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.List;
import java.util.Optional;

/// How far the last erasure has come. First its records are erased from the catalog, and then each member erases the
/// bytes from its disk. That also completes all earlier erasures on the member.
///
/// @param orderIndex     the log index of the last order; 0 if there is none
/// @param target         present until its records are erased
/// @param dueIndex       the log up to here may contain erased bytes, so each member has to discard it
/// @param lastErasedLine the log index of the newest line that any erasure has removed from the journal
/// @param confirmed      the members that have finished for `dueIndex`

public record ErasureProgress(
        long orderIndex,
        Optional<ErasureTarget> target,
        long dueIndex,
        long lastErasedLine,
        List<HistoryCommand.ConfirmErasure> confirmed) {
    private static final ErasureProgress NONE = new ErasureProgress(0, Optional.empty(), 0, 0, List.of());

    public ErasureProgress {
        confirmed = List.copyOf(confirmed);
    }

    /// Whether a member has nothing left to erase.
    public boolean isFinishedOn(Member member) {
        return orderIndex == 0 || (target.isEmpty() && confirmed.contains(confirmationBy(member)));
    }

    public HistoryCommand.ConfirmErasure confirmationBy(Member member) {
        return new HistoryCommand.ConfirmErasure(member.node(), member.store(), dueIndex);
    }

    public static ErasureProgress of(OrderedStore.Records records) {
        Bytes stored = records.get(Keys.ERASURE_PROGRESS);
        return stored == null
                ? NONE
                : RecordCodec.stored(
                        "progress of an erasure", Wire.ErasureProgress.parser(), stored, ErasureProgress::of);
    }

    private static ErasureProgress of(Wire.ErasureProgress message) {
        return new ErasureProgress(
                message.getOrderIndex(),
                message.hasTarget() ? Optional.of(ErasureTarget.of(message.getTarget())) : Optional.empty(),
                message.getDueIndex(),
                message.getLastErasedLine(),
                message.getConfirmedList().stream()
                        .map(HistoryCommandCodec::confirmation)
                        .toList());
    }

    public Bytes encode() {
        Wire.ErasureProgress.Builder message = Wire.ErasureProgress.newBuilder()
                .setOrderIndex(orderIndex)
                .setDueIndex(dueIndex)
                .setLastErasedLine(lastErasedLine);
        target.ifPresent(one -> message.setTarget(one.message()));
        confirmed.forEach(one -> message.addConfirmed(HistoryCommandCodec.confirmation(one)));
        return Messages.encode(message.build());
    }
}
