package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Retention;

/// The limits of the catalog's history. They must be the same on all nodes, so that all nodes remove the same
/// records.
///
/// @param perEntryMax the maximum number of history records for old versions of one entry. The oldest records are
///     removed first
/// @param perPathMax the maximum number of deleted entries that are remembered for one path. The earliest
///     deletions are removed first
/// @param totalMax the maximum number of history records for old versions of all entries. The same limit applies
///     to the journal. `HistoryBounds` raises this limit for a large folder
public record HistoryLimits(int perEntryMax, int perPathMax, int totalMax) {
    public static final HistoryLimits DEFAULT = new HistoryLimits(1_000, 100, Retention.COUNT_FLOOR);

    /// The maximum length of a path in the history. A longer one is stored as a [ShortenedPath]. Before log
    /// format 8, the history of an entry with such a path is removed when the entry is deleted.
    public static final int PATH_BYTES_MAX = 4095;

    public HistoryLimits {
        if (perEntryMax < 1 || perPathMax < 1 || totalMax < 1) {
            throw new IllegalArgumentException("each history limit must be at least 1");
        }
    }
}
