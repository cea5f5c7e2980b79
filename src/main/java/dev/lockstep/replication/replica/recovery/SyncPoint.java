package dev.lockstep.replication.replica.recovery;

import java.time.Duration;

/// A checkpoint that [SyncPoints] has made.
///
/// @param logIndex the commits up to here are durable without the log
/// @param took all writes are durable that were made at least so long ago
public record SyncPoint(long logIndex, Duration took) {}
