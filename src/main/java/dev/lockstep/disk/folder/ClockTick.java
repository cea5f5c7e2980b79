package dev.lockstep.disk.folder;

import java.nio.ByteBuffer;

/// Measures the resolution of a file system's change times. Since Linux 6.13, most file systems give every change
/// a new time if the file's stamp was read since the last one. Otherwise the clock ticks every few milliseconds,
/// on some file systems every second.
final class ClockTick {
    private static final int TRIALS = 16;
    private static final int WRITES_MAX = 20_000;
    /// For file systems that count in seconds or in steps of two.
    private static final long COARSEST_NANOS = 2_000_000_000L;

    private ClockTick() {}

    /// @param file empty; the method writes to it
    /// @return nanoseconds, see [FolderRoot#clockTickNanos]
    static long measure(FileHandle file) throws FolderException {
        int different = 0;
        for (int trial = 0; trial < TRIALS; trial++) {
            different += nextChange(file) > 0 ? 1 : 0;
        }
        return different == TRIALS ? 0 : tick(file);
    }

    /// The difference between the times of two successive changes.
    private static long nextChange(FileHandle file) throws FolderException {
        long before = file.stamp().ctimeNanos();
        file.write(ByteBuffer.wrap(new byte[] {1}), 0);
        return file.stamp().ctimeNanos() - before;
    }

    /// Twice the longer of two successive ticks: the first may have begun before the measurement, and the clock's
    /// rate may vary.
    private static long tick(FileHandle file) throws FolderException {
        long longest = 0;
        int ticks = 0;
        for (int i = 0; i < WRITES_MAX && ticks < 2; i++) {
            long later = nextChange(file);
            ticks += later > 0 ? 1 : 0;
            longest = Math.max(longest, later);
        }
        return ticks < 2 ? COARSEST_NANOS : 2 * longest;
    }
}
