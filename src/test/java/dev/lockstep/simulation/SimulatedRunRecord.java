package dev.lockstep.simulation;

import dev.lockstep.replication.replica.recovery.PowerLoss;
import dev.lockstep.replication.replica.recovery.PreviousRun;
import java.time.Duration;
import java.util.Optional;

/// What the state directory remembers of the last run, as production's record of it does. Durable at once.
final class SimulatedRunRecord {
    private static final Duration MARGIN = Duration.ofMinutes(1);

    private boolean isFirst = true;
    private boolean hasBooted;
    private boolean isRecovering;
    private long bootNanos;
    /// The latest time in the files of the stores.
    private long lastWriteNanos;
    private long lossNanos;
    private long syncedIndex;
    private long syncedNanos;

    /// The machine is up again after a power loss.
    ///
    /// @param nowNanos since 1970
    void booted(long nowNanos) {
        hasBooted = true;
        bootNanos = nowNanos;
    }

    /// A run begins.
    ///
    /// @param nowNanos since 1970
    PreviousRun begin(long nowNanos) {
        boolean wasKilled = !isFirst;
        isRecovering |= hasBooted && !isFirst;
        long afterLastWrite = Math.max(nowNanos, lastWriteNanos + MARGIN.toNanos());
        long beforeNanos = !hasBooted ? lossNanos : bootNanos > lastWriteNanos ? bootNanos : afterLastWrite;
        lossNanos = beforeNanos;
        isFirst = false;
        hasBooted = false;
        Optional<PowerLoss> loss = isRecovering
                ? Optional.of(PowerLoss.of(syncedIndex, syncedNanos / 1_000_000, beforeNanos))
                : Optional.empty();
        return new PreviousRun(syncedIndex, wasKilled, durableNanos(), loss);
    }

    /// The node runs at this time.
    void alive(long nowNanos) {
        lastWriteNanos = Math.max(lastWriteNanos, nowNanos);
    }

    /// @return sets the record back to what it is now
    Runnable image() {
        boolean wasFirst = isFirst;
        boolean wasRecovering = isRecovering || hasBooted;
        long[] numbers = {lastWriteNanos, syncedIndex, syncedNanos};
        return () -> {
            isFirst = wasFirst;
            isRecovering = wasRecovering;
            lastWriteNanos = numbers[0];
            syncedIndex = numbers[1];
            syncedNanos = numbers[2];
        };
    }

    void synced(long logIndex, long nowNanos) {
        syncedIndex = logIndex;
        syncedNanos = nowNanos;
        isRecovering = false;
    }

    /// @return nanoseconds since 1970: what was written before then is durable
    long durableNanos() {
        return syncedNanos - MARGIN.toNanos();
    }
}
