package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.EntryId;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.Revision;
import dev.lockstep.base.model.StoreId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// A command that changes the history without changing any entry. These commands are idempotent, so duplicates do
/// not have to be detected.
public sealed interface HistoryCommand {

    /// Starts a new time period. [PeakSizes] records the largest size of the folder in each period.
    ///
    /// @param peak the largest size of the folder so far, as known to the proposer
    record BeginPeriod(long number, long clockMillis, FolderSize peak) implements HistoryCommand {}

    /// Starts an erasure. The command is ignored if a concurrent `OrderErasure` was committed first, or if the
    /// previous erasure is still removing records from the catalog.
    ///
    /// @param after the log index of the previous `OrderErasure`, or 0 if there was none
    record OrderErasure(long after, ErasureTarget target, Erasure erasure) implements HistoryCommand {}

    /// Erases one batch of history and journal records, as part of an erasure.
    ///
    /// @param untilIndexes a log index for each entry. The versions that were replaced or deleted up to that
    ///     index are erased
    /// @param lines the journal records to erase, each identified by its log index and its number within the
    ///     commit
    record EraseRecords(
            long orderIndex, SortedMap<EntryId, Long> untilIndexes, SortedSet<Revision> lines, boolean isLast)
            implements HistoryCommand {
        public EraseRecords {
            untilIndexes = Collections.unmodifiableSortedMap(new TreeMap<>(untilIndexes));
            lines = Collections.unmodifiableSortedSet(new TreeSet<>(lines));
        }
    }

    /// Confirms that a member has removed the erased bytes from its disk.
    ///
    /// @param dueIndex see [ErasureProgress]
    record ConfirmErasure(NodeId node, StoreId store, long dueIndex) implements HistoryCommand {}
}
