package dev.lockstep.history.retention;

import java.util.Optional;

/// Describes how far back the history of one node reaches. Times are in milliseconds since 1970.
///
/// @param completeSince the time since which the history is complete, because this node has pruned no later file
///     version
/// @param deletedSince the time since which deletions and overwrites can be undone, because the replaced versions
///     have not been pruned. This does not hold for files that are saved constantly
/// @param prunedEarlyBy the limit, if any, that forced this node to prune such a replaced version before
///     `history-age`
public record HistoryReach(long completeSince, long deletedSince, Optional<HistoryLimit> prunedEarlyBy) {}
