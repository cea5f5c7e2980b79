package dev.lockstep.cluster.members;

import java.time.Instant;

/// Creates and interprets the number that identifies a run of `lockstep recover`.
///
/// The low 43 bits are the time of the recovery in milliseconds since 1970. The other bits are a constant, which
/// distinguishes such an id from the random ids of releases before 1.3.
public final class RecoveryId {
    private static final int TIME_BITS = 43;
    private static final long TIME_MASK = (1L << TIME_BITS) - 1;
    private static final long HAS_TIME = 0x4c5e7L << TIME_BITS;
    private static final long TOKENS_PER_MILLISECOND = 1000;

    private RecoveryId() {}

    static long at(Instant time) {
        return HAS_TIME | (time.toEpochMilli() & TIME_MASK);
    }

    /// Returns the number to add to a log index to get a fencing token.
    ///
    /// A recovered cluster reuses log indexes, and does not know how far the lost members got, or whether they
    /// were recovered too. The offset therefore comes from the clock, and grows faster than any log. Tokens stay
    /// below 2^53, so that JavaScript and awk compare them exactly.
    ///
    /// @param id the id of the last recovery, or 0 if there was none
    public static long tokenOffset(long id) {
        return (id & ~TIME_MASK) == HAS_TIME ? (id & TIME_MASK) * TOKENS_PER_MILLISECOND : 0;
    }
}
