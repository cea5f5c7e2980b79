package dev.lockstep.replication.replica.outbound;

/// Limits how long plans leave a large deletion to [ProposingRuns] if these propose nothing. The time of an incomplete
/// scan does not count, because a plan could not propose the deletion then either. Only the control loop uses this
/// class.
final class DeletionPatience {
    private static final long NANOS = 2_000_000_000;

    private boolean hasBegun;
    private boolean isPaused;

    /// The time that was left at `countedNanos`.
    private long leftNanos;

    private long countedNanos;

    /// A large deletion has been found. Does nothing if it was known already.
    void begin(long nowNanos) {
        if (!hasBegun) {
            renew(nowNanos);
        }
    }

    /// Runs have proposed a part of the deletion.
    void renew(long nowNanos) {
        hasBegun = true;
        leftNanos = NANOS;
        countedNanos = nowNanos;
    }

    /// Runs cannot continue, so plans take over until runs propose something again.
    void giveUp() {
        hasBegun = true;
        leftNanos = 0;
    }

    /// No large deletion is left.
    void end() {
        hasBegun = false;
        leftNanos = 0;
    }

    void setPaused(boolean isNow, long nowNanos) {
        leftNanos = leftNanos(nowNanos);
        countedNanos = nowNanos;
        isPaused = isNow;
    }

    long leftNanos(long nowNanos) {
        return isPaused || leftNanos == 0 ? leftNanos : Math.max(0, leftNanos - (nowNanos - countedNanos));
    }
}
