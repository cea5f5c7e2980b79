package dev.lockstep.replication.replica.database;

import dev.lockstep.disk.index.Inode;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Divides a rate of disk writes among the databases that are changing. Each gets a share in proportion to the square
/// root of its cost, which minimizes the mean age of the copies. A database that was written only once, such as a
/// backup, takes no share from the others. Only the control loop uses this class.
public final class CaptureBudget {
    public static final long USUAL_BYTES_PER_SECOND = 1_000_000;

    private static final long PAUSE_NANOS_MIN = 5_000_000_000L;

    private final Map<Inode, Spent> spent = new HashMap<>();
    private volatile LongSupplier bytesPerSecond = () -> USUAL_BYTES_PER_SECOND;

    /// @param isWaiting whether the database has changed again since
    private record Spent(double weight, long atNanos, boolean isWaiting) {}

    /// Sets the source of the rate, where 0 means no limit. Thread-safe.
    public void limit(LongSupplier rate) {
        bytesPerSecond = rate;
    }

    /// Charges a capture, whether it has succeeded or not.
    void spend(Inode file, long bytes, long nowNanos) {
        spent.put(file, new Spent(Math.sqrt((double) bytes), nowNanos, false));
        double total = total(_ -> true);
        spent.values().removeIf(one -> nowNanos - one.atNanos() > 2 * pauseNanos(one, total));
    }

    /// Returns how long the next image of a changed database has to wait.
    ///
    /// @param isChanged false if the capture only has to confirm the last image, which takes no share
    long restNanos(Inode file, boolean isChanged, long nowNanos) {
        Spent last = spent.computeIfPresent(file, (_, one) -> new Spent(one.weight(), one.atNanos(), isChanged));
        return last == null ? 0 : Math.max(0, last.atNanos() + pauseNanos(last, total(Spent::isWaiting)) - nowNanos);
    }

    /// Notes that the database has no change that waits for an image.
    void settled(Inode file) {
        spent.computeIfPresent(file, (_, one) -> new Spent(one.weight(), one.atNanos(), false));
    }

    private double total(Predicate<Spent> counts) {
        return spent.values().stream().filter(counts).mapToDouble(Spent::weight).sum();
    }

    private long pauseNanos(Spent one, double total) {
        long rate = bytesPerSecond.getAsLong();
        return Math.max(PAUSE_NANOS_MIN, rate == 0 ? 0 : (long) (1e9 * one.weight() * total / rate));
    }
}
