package dev.lockstep.replication.replica.core;

import dev.lockstep.base.model.Limits;
import dev.lockstep.replication.order.OrderRules;
import dev.lockstep.replication.transfer.LinkSpeed;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/// Finds the files that take longer than [OrderRules#OVERTAKE_AFTER_NANOS] to transfer, even on an idle link.
///
/// Only a lower and an upper estimate of the link's speed are known. If a file is slow at the lower estimate
/// only, it counts as slow once its transfer has really taken that long. The elapsed time is divided among
/// concurrent transfers in proportion to their sizes. Only the control loop uses this class.
public final class SlowFiles<K> {
    private static final long SECONDS = OrderRules.OVERTAKE_AFTER_NANOS / 1_000_000_000L;

    private final Supplier<LinkSpeed> link;
    private Map<K, Long> takenNanos = Map.of();
    private long checkedNanos;
    private LinkSpeed speed = LinkSpeed.NEAR;

    public SlowFiles(Supplier<LinkSpeed> link) {
        this.link = link;
    }

    /// Returns whether a file of this size is slow to transfer even at the highest estimate of the link's speed.
    public boolean isCertainlyLong(long sizeBytes) {
        return sizeBytes > Limits.INLINE_BYTES_MAX && sizeBytes > SECONDS * speed.mostBytesPerSecond();
    }

    /// Returns the slow files among those that are being transferred. Even a small file counts as slow once more
    /// than a minute of transfer time has been spent on it.
    ///
    /// @param sizes the sizes of all files that are being transferred now
    public Set<K> among(Map<K, Long> sizes, long nowNanos) {
        Map<K, Long> before = takenNanos;
        double bytes = sizes.values().stream().mapToLong(size -> size).sum();
        double nanosPerByte = (nowNanos - checkedNanos) / Math.max(1, bytes);
        takenNanos = HashMap.newHashMap(sizes.size());
        checkedNanos = nowNanos;
        Set<K> found = new HashSet<>();
        speed = link.get();
        sizes.forEach((file, size) -> {
            Long known = before.get(file);
            long taken = known == null ? 0 : known + (long) (size * nanosPerByte);
            takenNanos.put(file, taken);
            if (isCertainlyLong(size)
                    || taken > OrderRules.SLOW_NANOS_MAX
                    || (size > SECONDS * speed.leastBytesPerSecond() && taken > OrderRules.OVERTAKE_AFTER_NANOS)) {
                found.add(file);
            }
        });
        return found;
    }
}
