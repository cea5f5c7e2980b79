package dev.lockstep.simulation;

import dev.lockstep.replication.replica.recovery.PowerLoss;
import dev.lockstep.replication.replica.recovery.PreviousRun;
import java.time.Duration;
import java.util.Optional;

/// Simulates the information about its previous run that a real node keeps in its state directory. Every update
/// is durable immediately.
final class SimulatedRunRecord {
    private static final Duration MARGIN = Duration.ofMinutes(1);

    private boolean isFirst = true;
    private boolean hasBooted;
    private boolean isRecovering;
    private boolean wasClockBehindAtBoot;
    private long bootNanos;
    /// The time of the node's last write to its databases, in nanoseconds since 1970.
    private long lastWriteNanos;
    private long lossNanos;
    private long syncedIndex;
    private long syncedNanos;

    /// Records that the machine has rebooted after a power loss.
    ///
    /// @param nowNanos the machine's time in nanoseconds since 1970
    void booted(long nowNanos) {
        hasBooted = true;
        bootNanos = nowNanos;
        wasClockBehindAtBoot = nowNanos <= lastWriteNanos;
    }

    /// Returns whether the repair after a power loss is still to come or in progress, and the clock is behind. It
    /// then shows a time that it may also have shown before the power loss.
    ///
    /// @param nowNanos the machine's time in nanoseconds since 1970
    boolean isClockBehindBeforeRepair(long nowNanos) {
        return (hasBooted || isRecovering) && (wasClockBehindAtBoot || nowNanos < bootNanos);
    }

    /// Records that the node is starting, and returns how its previous run ended.
    ///
    /// @param nowNanos the machine's time in nanoseconds since 1970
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

    /// Makes the next start look like the first start with a new state directory.
    void forget() {
        isFirst = true;
        isRecovering = false;
        syncedIndex = 0;
    }

    /// Records that the node was running at the given time.
    void alive(long nowNanos) {
        lastWriteNanos = Math.max(lastWriteNanos, nowNanos);
    }

    /// Takes a snapshot of this record, and returns an action that restores the snapshot.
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

    /// Returns the time before which all writes are durable, in nanoseconds since 1970.
    long durableNanos() {
        return syncedNanos - MARGIN.toNanos();
    }
}
