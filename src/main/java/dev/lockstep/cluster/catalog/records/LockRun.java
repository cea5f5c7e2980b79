package dev.lockstep.cluster.catalog.records;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.wire.Wire;

/// The last run of a job that should run on only one server. The record remains after the job's lock is released.
///
/// @param token the token of the lock under which the job ran
/// @param clockMillis the time of the run on the clock of its node. No rule of the catalog depends on this time
/// @param coveredIndex for a hook, the log index up to which the run has handled all changes; otherwise 0
public record LockRun(long token, long clockMillis, long coveredIndex) {
    /// The maximum number of records. A further record displaces the oldest one.
    public static final int COUNT_MAX = 10_000;

    public Wire.LockRun message() {
        return Wire.LockRun.newBuilder()
                .setToken(token)
                .setClockMillis(clockMillis)
                .setCoveredIndex(coveredIndex)
                .build();
    }

    static LockRun of(Wire.LockRun message) {
        return new LockRun(message.getToken(), message.getClockMillis(), message.getCoveredIndex());
    }

    public static LockRun decode(Bytes stored) {
        return RecordCodec.stored("run of a job", Wire.LockRun.parser(), stored, LockRun::of);
    }
}
