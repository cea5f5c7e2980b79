package dev.lockstep.base.model;

import java.time.Duration;

/// The limits on the history, which holds a node's old versions of files. When a limit is exceeded, the least
/// valuable old versions are deleted.
///
/// @param age how long an old version is kept after it was replaced or deleted
/// @param isAsFolder whether the size limit grows with the folder. If true, the limit is `bytesMax` plus the
///     folder's peak size during the last `age`
/// @param isCountAsFolder whether the count limit grows with the folder. If true, the limit is `countMax` plus
///     the folder's peak number of entries during the last `age`
public record Retention(Duration age, long bytesMax, long countMax, boolean isAsFolder, boolean isCountAsFolder) {
    /// The default limit on the number of old versions for an empty folder. The limit grows with the folder.
    /// Tests lower this number and `BYTES_FLOOR` through system properties.
    public static final int COUNT_FLOOR = Integer.getInteger("lockstep.historyCountFloor", 100_000);

    private static final long BYTES_FLOOR = Long.getLong("lockstep.historyBytesFloor", 10L << 30);

    public static final Duration UNLIMITED_AGE = Duration.ofNanos(Long.MAX_VALUE);
    public static final Retention DEFAULT = new Retention(Duration.ofDays(30), BYTES_FLOOR, COUNT_FLOOR, true, true);

    public Retention(Duration age, long bytesMax, long countMax) {
        this(age, bytesMax, countMax, false, false);
    }

    public Retention {
        if (age.isNegative() || bytesMax < 0 || countMax < 0) {
            throw new IllegalArgumentException("a history limit must not be negative");
        }
    }
}
