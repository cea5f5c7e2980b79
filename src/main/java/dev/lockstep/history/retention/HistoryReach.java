package dev.lockstep.history.retention;

import java.util.Optional;

/// Describes how far back the history of one node reaches. Times are in milliseconds since 1970.
///
/// @param completeSince no version that was current after this time has been pruned
/// @param deletedSince for files that were deleted or changed after this time, the last version before that event
///     has not been pruned. Files that are saved constantly are excluded
/// @param prunedEarlyBy the limit that caused such a last version to be pruned before it reached `history-age`,
///     if any
public record HistoryReach(long completeSince, long deletedSince, Optional<HistoryLimit> prunedEarlyBy) {}
