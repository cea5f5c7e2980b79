package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Entry;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.disk.index.IndexRecord;
import dev.lockstep.replication.order.OrderVerdict;
import dev.lockstep.replication.order.PendingChange;
import dev.lockstep.replication.reconcile.Step;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The state of a committed change, from its commit until it is in this folder. [IncomingChanges] owns it.
public sealed interface RemoteChange
        permits RemoteChange.Ready, RemoteChange.Held, RemoteChange.Suspended, DeferredEntries.Deferred {
    /// The next reconciliation plan compares the entry.
    ///
    /// @param isPassed whether the ordering rules let the entry proceed in the last plan
    record Ready(boolean isPassed) implements RemoteChange {}

    /// The ordering rules have held the change back, or writing it has failed. Every plan tries it again.
    record Held(PendingChange<Lacking> change, OrderVerdict.Hold hold) implements RemoteChange {}

    /// Plans skip the entry.
    enum Suspended implements RemoteChange {
        /// The content is being downloaded, and no other file waits for it.
        DOWNLOADING,
        /// A catch-up had no time left for the entry, and takes it in its next turn. No other file waits for it.
        NEXT_TURN,
        /// The entry waits for its turn in the [PlacingQueue].
        QUEUED;

        /// Returns whether the state is that of an entry which a catch-up places out of order.
        public static boolean isOutOfOrder(RemoteChange state) {
            return state == DOWNLOADING || state == NEXT_TURN;
        }
    }

    /// The state of one entry in the catalog and in the folder.
    ///
    /// @param entry the catalog entry; null if it was deleted
    /// @param record the index record; null if the folder does not have the entry
    /// @param step the reconciliation step; null if the plan has no step for the entry
    record Lacking(
            EntryId id,
            @Nullable Entry entry,
            @Nullable IndexRecord record,
            @Nullable Step step) {}

    /// The earliest commit that has changed an entry and has not been written to the folder yet.
    ///
    /// @param node the node that proposed the commit
    record Since(long logIndex, long nanos, Optional<NodeId> node) {}
}
