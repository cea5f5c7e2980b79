package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Wire;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Converts a [HistoryCommand] to and from its protobuf message.
final class HistoryCommandCodec {
    private HistoryCommandCodec() {}

    static Wire.HistoryCommand message(HistoryCommand command) {
        Wire.HistoryCommand.Builder message = Wire.HistoryCommand.newBuilder();
        switch (command) {
            case HistoryCommand.BeginPeriod begin ->
                message.getBeginPeriodBuilder()
                        .setNumber(begin.number())
                        .setClockMillis(begin.clockMillis())
                        .setPeak(begin.peak().message());
            case HistoryCommand.OrderErasure order ->
                message.getOrderErasureBuilder()
                        .setAfter(order.after())
                        .setTarget(order.target().message())
                        .setErasure(order.erasure().message());
            case HistoryCommand.EraseRecords part ->
                message.getEraseRecordsBuilder()
                        .setOrderIndex(part.orderIndex())
                        .addAllEntries(part.untilIndexes().keySet().stream()
                                .map(EntryId::value)
                                .toList())
                        .addAllUntilIndexes(part.untilIndexes().values())
                        .addAllLines(
                                part.lines().stream().map(ValueCodec::write).toList())
                        .setIsLast(part.isLast());
            case HistoryCommand.ConfirmErasure confirmation -> message.setConfirmErasure(confirmation(confirmation));
        }
        return message.build();
    }

    /// @throws IllegalArgumentException if the message is malformed
    static HistoryCommand command(Wire.HistoryCommand message) {
        return switch (message.getKindCase()) {
            case BEGIN_PERIOD -> {
                Wire.HistoryCommand.BeginPeriod begin = message.getBeginPeriod();
                yield new HistoryCommand.BeginPeriod(
                        begin.getNumber(), begin.getClockMillis(), FolderSize.of(begin.getPeak()));
            }
            case ORDER_ERASURE -> {
                Wire.HistoryCommand.OrderErasure order = message.getOrderErasure();
                yield new HistoryCommand.OrderErasure(
                        order.getAfter(), ErasureTarget.of(order.getTarget()), Erasure.of(order.getErasure()));
            }
            case ERASE_RECORDS -> records(message.getEraseRecords());
            case CONFIRM_ERASURE -> confirmation(message.getConfirmErasure());
            case KIND_NOT_SET -> throw new IllegalArgumentException("a history command has an unknown type");
        };
    }

    private static HistoryCommand records(Wire.HistoryCommand.EraseRecords part) {
        if (part.getEntriesCount() != part.getUntilIndexesCount()) {
            throw new IllegalArgumentException("malformed erase command: an entry has no log index");
        }
        SortedMap<EntryId, Long> untilIndexes = new TreeMap<>();
        for (int i = 0; i < part.getEntriesCount(); i++) {
            untilIndexes.put(new EntryId(part.getEntries(i)), part.getUntilIndexes(i));
        }
        SortedSet<Revision> lines = new TreeSet<>();
        part.getLinesList().forEach(line -> lines.add(ValueCodec.read(line)));
        return new HistoryCommand.EraseRecords(part.getOrderIndex(), untilIndexes, lines, part.getIsLast());
    }

    static Wire.HistoryCommand.ConfirmErasure confirmation(HistoryCommand.ConfirmErasure command) {
        return Wire.HistoryCommand.ConfirmErasure.newBuilder()
                .setNode(command.node().value())
                .setStore(command.store().value())
                .setDueIndex(command.dueIndex())
                .build();
    }

    static HistoryCommand.ConfirmErasure confirmation(Wire.HistoryCommand.ConfirmErasure message) {
        return new HistoryCommand.ConfirmErasure(
                new NodeId(message.getNode()), new StoreId(message.getStore()), message.getDueIndex());
    }
}
