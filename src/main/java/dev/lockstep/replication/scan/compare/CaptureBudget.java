package dev.lockstep.replication.scan.compare;

import dev.lockstep.disk.content.DatabaseImages;
import dev.lockstep.disk.index.Inode;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// Divides a rate of disk writes among the databases that are changing. Each gets a share in proportion to the square
/// root of its cost, which minimizes the mean age of the copies. Only the control loop uses this class.
public final class CaptureBudget {
    public static final long USUAL_BYTES_PER_SECOND = 1_000_000;

    private static final long PAUSE_NANOS_MIN = 5_000_000_000L;

    private final Map<Inode, Spent> spent = new HashMap<>();
    private volatile LongSupplier bytesPerSecond = () -> USUAL_BYTES_PER_SECOND;

    private record Spent(double weight, long atNanos) {}

    /// Sets the source of the rate, where 0 means no limit. Thread-safe.
    public void limit(LongSupplier rate) {
        bytesPerSecond = rate;
    }

    /// A receiver stores the image, and writes the changed pages to the journal and to the database.
    void spend(Inode file, DatabaseImages.Image image, long nowNanos) {
        spent.put(file, new Spent(Math.sqrt(image.content().sizeBytes() + 2.0 * image.changedBytes()), nowNanos));
        double total = total();
        spent.values().removeIf(one -> nowNanos - one.atNanos() > 2 * pauseNanos(one, total));
    }

    /// Returns how long the next image of the database has to wait.
    long restNanos(Inode file, long nowNanos) {
        Spent last = spent.get(file);
        return last == null ? 0 : Math.max(0, last.atNanos() + pauseNanos(last, total()) - nowNanos);
    }

    private double total() {
        return spent.values().stream().mapToDouble(Spent::weight).sum();
    }

    private long pauseNanos(Spent one, double total) {
        long rate = bytesPerSecond.getAsLong();
        return Math.max(PAUSE_NANOS_MIN, rate == 0 ? 0 : (long) (1e9 * one.weight() * total / rate));
    }
}
