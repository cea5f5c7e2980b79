package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Retention;

/// The limits of the catalog's history. They must be the same on all nodes, so that all remove the same records.
///
/// @param perEntryMax superseded records of one entry; the oldest are removed first
/// @param perPathMax deleted entries of one path; those deleted first are removed first
/// @param totalMax superseded records of all entries, and lines of the journal, in a small folder. `HistoryBounds`
///     raises it for a large one

public record HistoryLimits(int perEntryMax, int perPathMax, int totalMax) {
    public static final HistoryLimits DEFAULT = new HistoryLimits(1_000, 100, Retention.COUNT_FLOOR);

    /// The history of a deleted entry with a longer path is removed at once.
    public static final int PATH_BYTES_MAX = 4095;

    public HistoryLimits {
        if (perEntryMax < 1 || perPathMax < 1 || totalMax < 1) {
            throw new IllegalArgumentException("history without room");
        }
    }
}
