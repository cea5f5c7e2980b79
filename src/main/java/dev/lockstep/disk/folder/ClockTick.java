package dev.lockstep.disk.folder;

import java.nio.ByteBuffer;

/// Measures the resolution of a file system's change times (ctime). Since Linux 6.13, most file systems give
/// every change a new ctime if the file was stat'ed after the previous change. Otherwise the clock ticks every
/// few milliseconds, or on some file systems every second.
final class ClockTick {
    private static final int TRIALS = 16;
    private static final int WRITES_MAX = 20_000;
    /// The timestamp resolution to assume for file systems whose clock advances only every one or two seconds.
    static final long COARSEST_NANOS = 2_000_000_000L;

    private ClockTick() {}

    /// @param file an empty file, which this method writes to
    /// @return the tick in nanoseconds, as defined by [FolderRoot#clockTickNanos]
    static long measure(FileHandle file) throws FolderException {
        int different = 0;
        for (int trial = 0; trial < TRIALS; trial++) {
            different += nextChange(file) > 0 ? 1 : 0;
        }
        return different == TRIALS ? 0 : tick(file);
    }

    /// Writes one byte to the file, and returns how far its ctime has advanced.
    private static long nextChange(FileHandle file) throws FolderException {
        long before = file.stamp().ctimeNanos();
        file.write(ByteBuffer.wrap(new byte[] {1}), 0);
        return file.stamp().ctimeNanos() - before;
    }

    /// Measures two successive clock ticks, and returns twice the longer duration. The safety margin is needed
    /// because the first tick may have begun before the measurement, and because the rate of the clock may vary.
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
