package dev.lockstep.base.model;

import java.time.Duration;

/// Limits of a node's history. If one of them is exceeded, the contents of least worth are deleted.
///
/// @param age since the content was replaced or deleted
/// @param isAsFolder whether the largest size that the folder has had within `age` is added to `bytesMax`
/// @param isCountAsFolder the same for its number of entries and `countMax`
public record Retention(Duration age, long bytesMax, long countMax, boolean isAsFolder, boolean isCountAsFolder) {
    /// The number of old versions that even the smallest folder may have. Tests lower both floors.
    public static final int COUNT_FLOOR = Integer.getInteger("lockstep.historyCountFloor", 100_000);

    private static final long BYTES_FLOOR = Long.getLong("lockstep.historyBytesFloor", 10L << 30);

    public static final Duration FOR_EVER = Duration.ofNanos(Long.MAX_VALUE);
    public static final Retention DEFAULT = new Retention(Duration.ofDays(30), BYTES_FLOOR, COUNT_FLOOR, true, true);

    public Retention(Duration age, long bytesMax, long countMax) {
        this(age, bytesMax, countMax, false, false);
    }

    public Retention {
        if (age.isNegative() || bytesMax < 0 || countMax < 0) {
            throw new IllegalArgumentException("a limit of the history is negative");
        }
    }
}
