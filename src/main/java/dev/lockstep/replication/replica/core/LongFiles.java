package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Limits;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.transfer.LineSpeed;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/// Finds the files that their line alone needs more than [OrderRules#PATIENCE_NANOS] for. Where its speed leaves a
/// doubt, the time decides that a file has taken: files that are under way together share it by their sizes. Owned by
/// the control loop.
public final class LongFiles<K> {
    private static final long SECONDS = OrderRules.PATIENCE_NANOS / 1_000_000_000L;

    private final Supplier<LineSpeed> line;
    private Map<K, Long> takenNanos = Map.of();
    private long judgedNanos;
    private LineSpeed speed = LineSpeed.NEAR;

    public LongFiles(Supplier<LineSpeed> line) {
        this.line = line;
    }

    /// Whether a file of this size is long however fast the line is.
    public boolean isCertainlyLong(long sizeBytes) {
        return sizeBytes > Limits.INLINE_BYTES_MAX && sizeBytes > SECONDS * speed.mostBytesPerSecond();
    }

    /// A small file that has made no progress for a minute counts as long, too.
    ///
    /// @param sizes of all files that are under way now
    public Set<K> among(Map<K, Long> sizes, long nowNanos) {
        Map<K, Long> before = takenNanos;
        double bytes = sizes.values().stream().mapToLong(size -> size).sum();
        double nanosPerByte = (nowNanos - judgedNanos) / Math.max(1, bytes);
        takenNanos = HashMap.newHashMap(sizes.size());
        judgedNanos = nowNanos;
        Set<K> found = new HashSet<>();
        speed = line.get();
        sizes.forEach((file, size) -> {
            Long known = before.get(file);
            long taken = known == null ? 0 : known + (long) (size * nanosPerByte);
            takenNanos.put(file, taken);
            if (isCertainlyLong(size)
                    || taken > OrderRules.SLOW_NANOS_MAX
                    || (size > SECONDS * speed.leastBytesPerSecond() && taken > OrderRules.PATIENCE_NANOS)) {
                found.add(file);
            }
        });
        return found;
    }
}
