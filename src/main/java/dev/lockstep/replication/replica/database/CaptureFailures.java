package dev.lockstep.replication.replica.database;

import dev.lockstep.disk.sqlite.Capture;
import dev.lockstep.disk.sqlite.DatabaseFiles;
import dev.lockstep.replication.scan.ChangingFiles;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The failed captures of one database since its last image, with an exponential backoff.
final class CaptureFailures {
    /// After this many failures in a row, nothing waits for the database any more, unless they were all within
    /// [#BURST_NANOS].
    private static final int AWAITED_MAX = 3;

    private static final long BURST_NANOS = 500_000_000;

    private static final long FIRST_PAUSE_NANOS = 20_000_000;
    private static final int DOUBLINGS_MAX = 8;

    private int count;
    private int doublings;
    private long sinceNanos;
    private long lastNanos;
    private long retryNanos;
    private @Nullable Failure last;

    /// @param reason completes a sentence that begins with the path
    /// @param hindrance empty if the cause is an I/O error
    /// @param stamps the stat data when the capture began
    record Failure(String reason, Optional<Capture.Hindrance> hindrance, DatabaseFiles.Stamps stamps) {
        static Failure of(Capture.Hindrance hindrance, DatabaseFiles.Stamps stamps) {
            String reason = switch (hindrance) {
                case INCOMPLETE -> "is an incomplete database";
                case NO_JOURNAL -> "is a database that is written without a journal beside it";
                case DISTURBED -> ChangingFiles.REASON;
            };
            return new Failure(reason, Optional.of(hindrance), stamps);
        }

        /// Returns whether the capture may have written a copy before it failed.
        boolean wasCostly() {
            return hindrance.isEmpty() || hindrance.get() == Capture.Hindrance.DISTURBED;
        }
    }

    void add(Failure failure, long nowNanos) {
        sinceNanos = count == 0 ? nowNanos : sinceNanos;
        lastNanos = nowNanos;
        count++;
        last = failure;
        retryNanos = nowNanos + (FIRST_PAUSE_NANOS << doublings);
        doublings = Math.min(doublings + 1, DOUBLINGS_MAX);
    }

    void clear() {
        count = 0;
        doublings = 0;
        last = null;
    }

    /// Ends the backoff, because the cause may be gone.
    void retrySoon(long nowNanos) {
        doublings = 0;
        retryNanos = nowNanos;
    }

    Optional<Failure> last() {
        return Optional.ofNullable(last);
    }

    boolean isStuck() {
        return count >= AWAITED_MAX && lastNanos - sinceNanos >= BURST_NANOS;
    }

    boolean haveLasted(long nanos, long nowNanos) {
        return count > 0 && nowNanos - sinceNanos >= nanos;
    }

    long restNanos(long nowNanos) {
        return count == 0 ? 0 : Math.max(0, retryNanos - nowNanos);
    }
}
