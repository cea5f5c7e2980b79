package dev.lockstep.replication.replica.recovery;

import java.time.Duration;

/// A checkpoint that [SyncPoints] has made.
///
/// @param logIndex the log index up to which all commits are durable outside the Raft log
/// @param took the duration of the sync to disk. Every write from before the start of that sync is durable
public record SyncPoint(long logIndex, Duration took) {}
