package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import dev.lockstep.cluster.catalog.store.OrderedStore;
import java.util.Optional;

/// The removal of a voter. The catalog stores the removal that is in progress, or else the most recent removal.
/// Each step is a compare-and-set on that record, so only one of several concurrent removals can proceed at a
/// time.
///
/// @param by the node that carries out the removal
/// @param successor the id of the new state directory with which the node rejoins, if the removal is part of
///     renewing the node's key
public record VoterRemoval(Stage stage, NodeId node, StoreId store, NodeId by, Optional<StoreId> successor) {
    public enum Stage {
        /// The remaining servers are copying the file contents that would have too few copies without the leaving
        /// voter.
        PREPARING,
        /// The voter's state directory is permanently banned from the cluster, as with
        /// [Command.PermitReplacement].
        DECIDED,
        GIVEN_UP
    }

    /// @param logIndex the log index of the command that wrote this record
    public record Recorded(VoterRemoval removal, long logIndex) {}

    public VoterRemoval at(Stage next) {
        return new VoterRemoval(next, node, store, by, successor);
    }

    public static Optional<Recorded> current(OrderedStore.Records records) {
        return Optional.ofNullable(records.get(Keys.REMOVAL))
                .map(stored -> RecordCodec.stored(
                        "removal", Wire.Removal.parser(), stored, one -> new Recorded(of(one), one.getLogIndex())));
    }

    /// @return the writes to commit, or an empty batch if a concurrent command has already replaced the removal
    ///     record
    public static OrderedStore.Batch apply(OrderedStore.Records records, Command.StepRemoval step, long logIndex) {
        OrderedStore.Batch batch = new OrderedStore.Batch();
        VoterRemoval next = step.removal();
        if (current(records).map(Recorded::logIndex).orElse(0L) == step.after()) {
            batch.put(
                    Keys.REMOVAL,
                    Messages.encode(next.message().setLogIndex(logIndex).build()));
            if (next.stage() == Stage.DECIDED) {
                batch.put(Keys.lostStore(next.node(), next.store()), Bytes.EMPTY);
            }
        }
        return batch;
    }

    Wire.Removal.Builder message() {
        return Wire.Removal.newBuilder()
                .setStage(Wire.Removal.Stage.valueOf(stage.name()))
                .setNode(node.value())
                .setStore(store.value())
                .setBy(by.value())
                .setSuccessor(successor.map(StoreId::value).orElse(""));
    }

    /// @throws IllegalArgumentException if the message is malformed
    static VoterRemoval of(Wire.Removal message) {
        return new VoterRemoval(
                Stage.valueOf(message.getStage().name()),
                new NodeId(message.getNode()),
                new StoreId(message.getStore()),
                new NodeId(message.getBy()),
                Optional.of(message.getSuccessor())
                        .filter(text -> !text.isEmpty())
                        .map(StoreId::new));
    }
}
