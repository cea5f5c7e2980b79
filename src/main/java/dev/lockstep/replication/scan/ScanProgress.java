package dev.lockstep.replication.scan;

import dev.lockstep.replication.order.BulkWork;
import dev.lockstep.replication.order.OrderRules;
import java.util.OptionalLong;

/// Tracks how long the scan has been busy, and why. Only the control loop uses this class.
final class ScanProgress {
    /// Until this time, the scan is expected to find more files that were saved while the folder was not watched.
    private OptionalLong findingUntilNanos = OptionalLong.empty();

    private OptionalLong walkingSinceNanos = OptionalLong.empty();
    private OptionalLong busySinceNanos = OptionalLong.empty();

    /// Records that the scan will probably find more changed files. This applies to the scan that follows a
    /// period in which the folder was not watched. Call this when that scan begins, and whenever it finds a
    /// changed file.
    void expectFiles(long nowNanos) {
        findingUntilNanos = OptionalLong.of(nowNanos + OrderRules.OVERTAKE_AFTER_NANOS);
    }

    /// Returns the current state of the scan.
    ///
    /// @param files the number of files that are waiting to be read or proposed
    /// @param oldestNanos the time since which the next file to read has been waiting
    UnscannedFiles.Progress update(Walk walk, int files, long oldestNanos, long nowNanos) {
        boolean isWalking = walk.isUnderWay();
        findingUntilNanos = isWalking ? findingUntilNanos : OptionalLong.empty();
        walkingSinceNanos = since(walkingSinceNanos, isWalking && walk.isAfterEvent(), nowNanos);
        boolean isWalkLong = hasLasted(walkingSinceNanos, nowNanos);
        // A bulk copy remains one until nearly all of its files are committed.
        busySinceNanos = since(
                busySinceNanos, files >= BulkWork.CHANGES_MIN / (busySinceNanos.isPresent() ? 8 : 1), oldestNanos);
        return new UnscannedFiles.Progress(
                findingUntilNanos.isPresent(),
                findingUntilNanos.isPresent() && findingUntilNanos.getAsLong() - nowNanos > 0,
                isWalkLong,
                isWalkLong || hasLasted(busySinceNanos, nowNanos));
    }

    private static OptionalLong since(OptionalLong before, boolean isSo, long firstNanos) {
        return isSo ? OptionalLong.of(before.orElse(firstNanos)) : OptionalLong.empty();
    }

    private static boolean hasLasted(OptionalLong sinceNanos, long nowNanos) {
        return sinceNanos.isPresent() && nowNanos - sinceNanos.getAsLong() >= OrderRules.OVERTAKE_AFTER_NANOS;
    }
}
