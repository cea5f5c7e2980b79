package dev.lockstep.cluster.link;

import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Congestion control for one direction of one link, which limits the number of bytes in flight. As in BBR
/// (Cardwell et al., 2016), the window is computed as `measured delivery rate * (round-trip time + margin)`.
/// While the link has spare bandwidth, the margin makes the window grow with each round trip. On a saturated
/// link, the margin determines the length of the router's queue.
///
/// Thread-safe.
public final class CongestionWindow {
    static final int BYTES_FIRST = 64 << 10;
    static final int BYTES_MIN = 32 << 10;
    /// The maximum size of the congestion window, in bytes. It limits the memory that is used for one peer.
    static final int BYTES_MAX = 6 << 20;

    private static final int PARTS = 4;
    private static final int PART_BYTES_MIN = 16 << 10;
    private static final int PART_BYTES_MAX = 256 << 10;
    private static final long MARGIN_NANOS = 80_000_000;
    private static final long SECOND = 1_000_000_000;

    private final LongSupplier clock;
    private final LongSupplier roundTripNanos;
    private long inFlightBytes;
    private int flights;
    private long deliveredBytes;
    private long movedNanos;
    /// The highest delivery rate sampled in the current period, in bytes per second. The estimated rate is the
    /// maximum of this period and the previous one.
    private long highest;
    private long highestBefore;
    private long periodNanos;
    private boolean wasFull;

    CongestionWindow(LongSupplier clock, LongSupplier roundTripNanos) {
        this.clock = clock;
        this.roundTripNanos = roundTripNanos;
        this.periodNanos = clock.getAsLong();
    }

    /// A *flight*: a batch of bytes that were sent or requested together.
    ///
    /// @param deliveredBefore the total number of bytes that had arrived when this flight began
    /// @param isLimited whether more than half of the window was in use. If less was in use, a low delivery rate
    ///     does not mean that the link is slow
    public record Flight(int bytes, long beganNanos, long deliveredBefore, boolean isLimited) {}

    /// Counts `bytes` as in flight. The caller must call [#end] exactly once for the returned flight.
    public synchronized Flight begin(int bytes) {
        long nowNanos = clock.getAsLong();
        movedNanos = inFlightBytes == 0 ? nowNanos : movedNanos;
        inFlightBytes += bytes;
        flights++;
        return new Flight(bytes, nowNanos, deliveredBytes, inFlightBytes > bytes() / 2);
    }

    /// Updates the estimated rate after a batch of bytes (a [Flight]) has arrived.
    public synchronized void arrived(Flight flight) {
        movedNanos = clock.getAsLong();
        deliveredBytes += flight.bytes();
        long tookNanos = Math.max(Math.max(1, roundTripNanos.getAsLong()), movedNanos - flight.beganNanos());
        long sample = (long) ((double) (deliveredBytes - flight.deliveredBefore()) * SECOND / tookNanos);
        if (flight.isLimited() && movedNanos - periodNanos > SECOND / 2 + 2 * roundTripNanos.getAsLong()) {
            highestBefore = highest;
            highest = 0;
            periodNanos = movedNanos;
        }
        wasFull |= flight.isLimited();
        highest = Math.max(highest, sample);
    }

    /// Stops counting the bytes of `flight` as in flight, whether or not they have arrived.
    public synchronized void end(Flight flight) {
        inFlightBytes -= flight.bytes();
        flights--;
    }

    /// Returns whether another batch of bytes (a [Flight]) may be sent now. A single batch may be larger than the
    /// window. The sender normally has to wait until such a large batch is acknowledged. A second batch is
    /// allowed if that wait would waste more than a tenth of the bandwidth.
    public synchronized boolean hasRoom() {
        double roundTripBytes = (double) Math.max(highest, highestBefore) * roundTripNanos.getAsLong() / SECOND;
        return inFlightBytes < bytes() || (flights == 1 && inFlightBytes < 10 * roundTripBytes);
    }

    /// Returns the current size of the window in bytes.
    public synchronized int bytes() {
        long roundTrip = roundTripNanos.getAsLong();
        double seconds = (double) (roundTrip + Math.max(MARGIN_NANOS, roundTrip / 2)) / SECOND;
        long rate = Math.max(highest, highestBefore);
        // On very slow links, the time margin adds too few bytes to the window for even the smallest batch.
        // The window therefore always exceeds the bandwidth-delay product by at least PART_BYTES_MIN.
        long fitting = (long) Math.max(rate * seconds, (double) rate * roundTrip / SECOND + PART_BYTES_MIN);
        return Math.clamp(fitting, wasFull ? BYTES_MIN : BYTES_FIRST, BYTES_MAX);
    }

    /// Returns the recommended size of one batch, in bytes. Several such batches fit into the window, so the link
    /// stays busy while the sender waits for an answer.
    public int partBytes() {
        return Math.clamp(bytes() / PARTS, PART_BYTES_MIN, PART_BYTES_MAX);
    }

    /// Returns the estimated rate in bytes per second, or empty if the link has not been loaded enough for an
    /// estimate. An estimate needs one completed transfer during which more than half of the window was in use.
    public synchronized OptionalLong rate() {
        return wasFull ? OptionalLong.of(Math.max(1, Math.max(highest, highestBefore))) : OptionalLong.empty();
    }

    /// Returns whether the link is stalled: no data has arrived for much longer than the expected transfer time
    /// of the bytes in flight. The limit includes time for a retransmitted packet.
    public synchronized boolean isStalled() {
        double dueNanos = (double) inFlightBytes * SECOND / rate().orElse(NetworkLink.BYTES_PER_SECOND_MIN * 2);
        return inFlightBytes > 0
                && clock.getAsLong() - movedNanos > SECOND + 4 * roundTripNanos.getAsLong() + 2 * dueNanos;
    }
}
