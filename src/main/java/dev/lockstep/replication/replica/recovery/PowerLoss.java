package dev.lockstep.replication.replica.recovery;

import java.util.concurrent.TimeUnit;

/// A power loss since the last run, or another event that undid writes.
///
/// @param syncedIndex the log index of the last sync point: commits up to there are durable
/// @param sinceNanos  nanoseconds since 1970; earlier changes are durable
/// @param beforeNanos nanoseconds since 1970; later changes came after the loss
public record PowerLoss(long syncedIndex, long sinceNanos, long beforeNanos) {
    /// Some file systems date changes in whole seconds, and all of them lag behind the clock.
    private static final long MARGIN_MILLIS = 2_000;

    /// @param syncedMillis when the last sync point began, since 1970
    public static PowerLoss of(long syncedIndex, long syncedMillis, long beforeNanos) {
        return new PowerLoss(syncedIndex, TimeUnit.MILLISECONDS.toNanos(syncedMillis - MARGIN_MILLIS), beforeNanos);
    }
}
