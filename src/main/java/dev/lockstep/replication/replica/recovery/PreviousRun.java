package dev.lockstep.replication.replica.recovery;

import java.util.Optional;

/// Describes how the previous run of the node ended.
///
/// @param syncedIndex the log index of the last checkpoint (sync point); 0 if there was none
/// @param wasKilled whether the node exited without a clean shutdown
/// @param syncedNanos a time shortly before the last checkpoint, in nanoseconds since 1970
public record PreviousRun(long syncedIndex, boolean wasKilled, long syncedNanos, Optional<PowerLoss> powerLoss) {}
