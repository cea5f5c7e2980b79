package dev.lockstep.history.retention;

import java.util.Optional;

/// How far back the history of one node reaches. Times are milliseconds since 1970.
///
/// @param completeSince no version that was current after this time has been pruned
/// @param deletedSince  the same for the last version of each file before it was deleted or changed, except for files
///     that are being saved all the time
/// @param prunedEarlyBy the limit that has pruned such a last version which would not be too old yet

public record HistoryReach(long completeSince, long deletedSince, Optional<HistoryLimit> prunedEarlyBy) {}
