package dev.lockstep.replication.transfer;

import dev.lockstep.cluster.link.NetworkLink;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// The estimated lower and upper bound of the throughput of a network link.
public record LinkSpeed(long leastBytesPerSecond, long mostBytesPerSecond) {
    /// The assumed throughput of a low-latency link. Such links are not measured. The estimate ranges from Fast
    /// Ethernet up to the rate at which a node can read, hash and store a file.
    public static final LinkSpeed NEAR = new LinkSpeed(10_000_000, 150_000_000);

    private static final LinkSpeed FAR = new LinkSpeed(NetworkLink.BYTES_PER_SECOND_MIN, 12_500_000);

    /// Returns the throughput of the fastest of several high-latency links.
    ///
    /// @param rates the measured rates in bytes per second; empty or 0 for a link that has not been measured yet
    static LinkSpeed far(Stream<OptionalLong> rates) {
        long best = rates.mapToLong(rate -> rate.orElse(0)).max().orElse(0);
        return best == 0 ? FAR : new LinkSpeed(best / 2, best);
    }
}
