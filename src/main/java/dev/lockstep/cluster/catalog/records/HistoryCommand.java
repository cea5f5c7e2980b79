package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// A command that changes the history, and no entry. Each one is idempotent, so it needs no session.
public sealed interface HistoryCommand {
    /// The command as the log takes it.
    default Bytes encode() {
        return CommandCodec.encode(new Command.ChangeHistory(this));
    }

    /// Begins the next period of the [PeakSizes].
    ///
    /// @param peak the largest size so far, as the proposer knows it
    record BeginPeriod(long number, long clockMillis, FolderSize peak) implements HistoryCommand {}

    /// Starts an erasure, unless another order came first or the records of the last one are still being erased.
    ///
    /// @param after the log index of the last order; 0 if there is none
    record OrderErasure(long after, ErasureTarget target, Erasure erasure) implements HistoryCommand {}

    /// Erases a part of the records that an order covers.
    ///
    /// @param untilIndexes for each entry, its records that were superseded up to this log index
    /// @param lines        of the journal, by log index and number
    record EraseRecords(
            long orderIndex, SortedMap<EntryId, Long> untilIndexes, SortedSet<Revision> lines, boolean isLast)
            implements HistoryCommand {
        public EraseRecords {
            untilIndexes = Collections.unmodifiableSortedMap(new TreeMap<>(untilIndexes));
            lines = Collections.unmodifiableSortedSet(new TreeSet<>(lines));
        }
    }

    /// A member has removed the erased bytes from its disk.
    ///
    /// @param dueIndex see [ErasureProgress]
    record ConfirmErasure(NodeId node, StoreId store, long dueIndex) implements HistoryCommand {}
}
