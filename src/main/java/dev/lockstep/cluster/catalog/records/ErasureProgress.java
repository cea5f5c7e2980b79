package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.List;
import java.util.Optional;

/// The progress of the most recent erasure. First the records are erased from the catalog, and then each member
/// erases the file contents from its disk. A member that has finished the most recent erasure has also finished
/// all earlier erasures.
///
/// @param orderIndex the log index of the command that started the most recent erasure, or 0 if there was none
/// @param target the versions to erase; empty once their records have been erased from the catalog
/// @param dueIndex each member has to discard its log up to this index, because the log may contain erased bytes
/// @param lastErasedLine the log index of the newest journal record that any erasure has removed
/// @param confirmed the confirmations of the members that have finished erasing up to `dueIndex`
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

    /// Returns whether a member has nothing left to erase.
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
                        "erasure progress record", Wire.ErasureProgress.parser(), stored, ErasureProgress::of);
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
