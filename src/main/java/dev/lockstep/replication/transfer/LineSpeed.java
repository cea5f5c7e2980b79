package dev.lockstep.replication.transfer;

import dev.lockstep.cluster.link.PeerLine;
import java.util.OptionalLong;
import java.util.stream.Stream;

/// The range of the rate at which contents cross a line.
public record LineSpeed(long leastBytesPerSecond, long mostBytesPerSecond) {
    /// Not measured: from Fast Ethernet up to the rate at which a node reads, hashes and stores a file.
    public static final LineSpeed NEAR = new LineSpeed(10_000_000, 150_000_000);

    private static final LineSpeed FAR = new LineSpeed(PeerLine.BYTES_PER_SECOND_MIN, 12_500_000);

    /// Of the fastest one among some far lines.
    ///
    /// @param rates in bytes a second; empty or 0 for a line that is not measured yet
    static LineSpeed far(Stream<OptionalLong> rates) {
        long best = rates.mapToLong(rate -> rate.orElse(0)).max().orElse(0);
        return best == 0 ? FAR : new LineSpeed(best / 2, best);
    }
}
