package dev.lockstep.cluster.link;

import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// Congestion control for one direction of one line: how many bytes may be under way. The window is the measured
/// delivery rate times the round trip and a margin, as in BBR (Cardwell et al., 2016). While the line has room, the
/// margin makes the window grow with each round trip. On a full line the margin is the length of the router's queue.
///
/// Thread-safe.
public final class CongestionWindow {
    static final int BYTES_FIRST = 64 << 10;
    static final int BYTES_MIN = 32 << 10;
    /// Bounds the memory for one peer.
    static final int BYTES_MAX = 6 << 20;

    private static final int PARTS = 4;
    private static final int PART_BYTES_MIN = 16 << 10;
    private static final int PART_BYTES_MAX = 256 << 10;
    private static final long MARGIN_NANOS = 80_000_000;
    private static final long SECOND = 1_000_000_000;

    private final LongSupplier clock;
    private final LongSupplier roundTripNanos;
    private long underWayBytes;
    private int flights;
    private long deliveredBytes;
    private long movedNanos;
    /// The rate is the highest sample of this period and the one before, in bytes a second.
    private long highest;
    private long highestBefore;
    private long periodNanos;
    private boolean wasFull;

    CongestionWindow(LongSupplier clock, LongSupplier roundTripNanos) {
        this.clock = clock;
        this.roundTripNanos = roundTripNanos;
        this.periodNanos = clock.getAsLong();
    }

    /// Bytes that were sent or requested together.
    ///
    /// @param deliveredBefore the bytes that had arrived when it began
    /// @param isLimited       whether the window was well used; otherwise a low rate says nothing about the line
    public record Flight(int bytes, long beganNanos, long deliveredBefore, boolean isLimited) {}

    /// Each flight needs one call of [#end].
    public synchronized Flight begin(int bytes) {
        long nowNanos = clock.getAsLong();
        movedNanos = underWayBytes == 0 ? nowNanos : movedNanos;
        underWayBytes += bytes;
        flights++;
        return new Flight(bytes, nowNanos, deliveredBytes, underWayBytes > bytes() / 2);
    }

    /// Measures a flight that has crossed the line.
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

    /// Frees the room of a flight, whether or not it has arrived.
    public synchronized void end(Flight flight) {
        underWayBytes -= flight.bytes();
        flights--;
    }

    /// One flight may be larger than the window. A second one may follow it if the pause of a round trip between
    /// them would waste more than a tenth of the line.
    public synchronized boolean hasRoom() {
        double roundTripBytes = (double) Math.max(highest, highestBefore) * roundTripNanos.getAsLong() / SECOND;
        return underWayBytes < bytes() || (flights == 1 && underWayBytes < 10 * roundTripBytes);
    }

    /// The size of the window.
    public synchronized int bytes() {
        long roundTrip = roundTripNanos.getAsLong();
        double seconds = (double) (roundTrip + Math.max(MARGIN_NANOS, roundTrip / 2)) / SECOND;
        long rate = Math.max(highest, highestBefore);
        // On the thinnest lines the margin is less than one part.
        long fitting = (long) Math.max(rate * seconds, (double) rate * roundTrip / SECOND + PART_BYTES_MIN);
        return Math.clamp(fitting, wasFull ? BYTES_MIN : BYTES_FIRST, BYTES_MAX);
    }

    /// A size for flights with which the line stays busy while one of them is answered.
    public int partBytes() {
        return Math.clamp(bytes() / PARTS, PART_BYTES_MIN, PART_BYTES_MAX);
    }

    /// In bytes a second; empty until the window has been used well.
    public synchronized OptionalLong rate() {
        return wasFull ? OptionalLong.of(Math.max(1, Math.max(highest, highestBefore))) : OptionalLong.empty();
    }

    /// Whether nothing has arrived for much longer than all flights, and a repeated packet, should have taken.
    public synchronized boolean isStalled() {
        double dueNanos = (double) underWayBytes * SECOND / rate().orElse(PeerLine.BYTES_PER_SECOND_MIN * 2);
        return underWayBytes > 0
                && clock.getAsLong() - movedNanos > SECOND + 4 * roundTripNanos.getAsLong() + 2 * dueNanos;
    }
}
