package dev.lockstep.replication.replica.recovery;

import java.util.Optional;

/// The end of the last run.
///
/// @param syncedIndex the log index of its last sync point, 0 if there was none
/// @param wasKilled   whether it ended without an orderly shutdown
/// @param syncedNanos nanoseconds since 1970, some time before that sync point
public record PreviousRun(long syncedIndex, boolean wasKilled, long syncedNanos, Optional<PowerLoss> powerLoss) {
    public static final PreviousRun NONE = new PreviousRun(0, false, 0, Optional.empty());
}
