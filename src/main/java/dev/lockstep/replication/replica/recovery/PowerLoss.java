package dev.lockstep.replication.replica.recovery;

import java.util.concurrent.TimeUnit;

/// A power loss since the previous run, or another event that has discarded writes.
///
/// @param syncedIndex the log index of the last checkpoint (sync point). The commits up to this index are durable
/// @param sinceNanos changes before this time are durable; in nanoseconds since 1970
/// @param beforeNanos changes after this time were made after the loss; in nanoseconds since 1970
public record PowerLoss(long syncedIndex, long sinceNanos, long beforeNanos) {
    /// A safety margin for file timestamps. Some file systems store only whole seconds, and file timestamps
    /// always lag behind the system clock.
    private static final long MARGIN_MILLIS = 2_000;

    /// @param syncedMillis the time at which the last checkpoint (sync point) began, in milliseconds since 1970
    public static PowerLoss of(long syncedIndex, long syncedMillis, long beforeNanos) {
        return new PowerLoss(syncedIndex, TimeUnit.MILLISECONDS.toNanos(syncedMillis - MARGIN_MILLIS), beforeNanos);
    }
}
