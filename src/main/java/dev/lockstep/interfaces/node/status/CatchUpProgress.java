package dev.lockstep.interfaces.node.status;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Computes the progress of a node that is catching up, by comparing the number and size of the files in the
/// folder with the catalog. Estimates the remaining time with a moving average. Thread-safe.
public final class CatchUpProgress {
    /// The overhead per file in the time estimate. Writing one file to the folder is assumed to take as long as
    /// transferring this number of bytes.
    private static final long FILE_COST_BYTES = 32 << 10;

    private static final long SAMPLE_NANOS = Duration.ofSeconds(1).toNanos();

    /// The time window of the moving average. The window also bounds the number of stored samples, because at
    /// most one sample is taken per second.
    private static final long WINDOW_NANOS = Duration.ofSeconds(30).toNanos();

    /// A transfer starts slowly. Until half of the window is measured, no estimate may exceed the measured time
    /// by more than this factor.
    private static final int EXTRAPOLATION_MAX = 100;

    private final LongSupplier clock;
    private final Deque<Sample> samples = new ArrayDeque<>();

    public record Totals(long files, long bytes) {
        private long cost() {
            return files * FILE_COST_BYTES + bytes;
        }
    }

    private record Sample(long nanos, long cost) {}

    public CatchUpProgress(LongSupplier clock) {
        this.clock = clock;
    }

    /// @param toPlace the number of catalog entries whose current revision is not in the folder yet. Without this
    ///     number, an outdated file in the folder would count as done
    public synchronized CatchUpStatus of(Totals catalog, Totals folder, long toPlace) {
        Totals done = new Totals(
                Math.clamp(catalog.files() - toPlace, 0, Math.min(folder.files(), catalog.files())),
                Math.min(folder.bytes(), catalog.bytes()));
        return new CatchUpStatus(
                done.files(), catalog.files(), done.bytes(), catalog.bytes(), secondsLeft(done.cost(), catalog.cost()));
    }

    private @Nullable Long secondsLeft(long done, long total) {
        long nowNanos = clock.getAsLong();
        // Until the first file data arrives, keep discarding the first sample. Otherwise the initial wait for
        // the Raft log or for a snapshot would lower the measured transfer rate.
        if (samples.size() == 1 && samples.getFirst().cost() >= done) {
            samples.clear();
        }
        if (samples.isEmpty() || nowNanos - samples.getLast().nanos() >= SAMPLE_NANOS) {
            samples.addLast(new Sample(nowNanos, done));
        }
        while (nowNanos - samples.getFirst().nanos() > WINDOW_NANOS) {
            samples.removeFirst();
        }
        Sample first = samples.getFirst();
        if (nowNanos - first.nanos() < SAMPLE_NANOS || done <= first.cost()) {
            return null;
        }
        double seconds = (nowNanos - first.nanos()) / 1e9;
        double left = seconds * (total - done) / (done - first.cost());
        boolean isEarly = nowNanos - first.nanos() < WINDOW_NANOS / 2;
        return isEarly && left > EXTRAPOLATION_MAX * seconds ? null : (long) Math.ceil(left);
    }
}
