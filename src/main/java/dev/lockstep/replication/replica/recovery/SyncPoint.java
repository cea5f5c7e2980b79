package dev.lockstep.replication.replica.recovery;

import java.time.Duration;

/// A checkpoint that [SyncPoints] has made.
///
/// @param logIndex the log index up to which all commits are durable without the log
/// @param took the duration of the sync. All writes that are at least this old are durable
public record SyncPoint(long logIndex, Duration took) {}
