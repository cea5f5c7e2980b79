package dev.lockstep.cluster.link;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// The network link to one peer, as this node has measured it. Depending on its round-trip time, a peer is *near*
/// (low-latency) or *far* (high-latency). Data for a near peer is sent as fast as possible. Data for a far peer
/// is paced and compressed. Thread-safe.
public final class NetworkLink {
    /// The lowest rate that a transfer is assumed to reach. The slowest supported link has 256 kbit/s, and the
    /// value is half of that, because two transfers may share the link.
    public static final long BYTES_PER_SECOND_MIN = 16_000;

    /// The number of recent round-trip measurements that are kept. Only the shortest time is used, because the
    /// longer times include queueing delay.
    private static final int ROUND_TRIPS_KEPT = 10;
    /// The number of round trips that a call may need: three to open a new TLS connection, and one for the call
    /// itself.
    private static final int ROUND_TRIPS_OF_A_CALL = 4;
    private static final long SLOW_NANOS = Duration.ofSeconds(30).toNanos();

    private final LongSupplier clock;
    private final long nearNanos;
    private final CongestionWindow contents;
    private final CongestionWindow entries;
    private final CongestionWindow proposals;
    private final Deque<Long> roundTrips = new ArrayDeque<>();
    private volatile long roundTripNanos = -1;
    private volatile long slowUntilNanos;
    private volatile OptionalLong answeredNanos = OptionalLong.empty();
    private volatile OptionalLong peersRate = OptionalLong.empty();
    private volatile boolean takesCompressed;

    NetworkLink(LongSupplier clock, Duration near) {
        this.clock = clock;
        this.nearNanos = near.toNanos();
        this.slowUntilNanos = clock.getAsLong();
        LongSupplier roundTrip = () -> Math.max(0, roundTripNanos);
        this.contents = new CongestionWindow(clock, roundTrip);
        this.entries = new CongestionWindow(clock, roundTrip);
        this.proposals = new CongestionWindow(clock, roundTrip);
    }

    public synchronized void measured(Duration roundTrip) {
        roundTrips.addLast(roundTrip.toNanos());
        if (roundTrips.size() > ROUND_TRIPS_KEPT) {
            roundTrips.removeFirst();
        }
        roundTripNanos = Collections.min(roundTrips);
    }

    /// @return the round-trip time, or empty until it has been measured
    public Optional<Duration> roundTrip() {
        long nanos = roundTripNanos;
        return nanos < 0 ? Optional.empty() : Optional.of(Duration.ofNanos(nanos));
    }

    /// Returns whether this is a high-latency link. Returns false until the round-trip time has been measured.
    public boolean isFar() {
        return roundTripNanos > nearNanos;
    }

    /// Returns the congestion window for the file contents that this node fetches from the peer.
    public CongestionWindow contents() {
        return contents;
    }

    /// Returns the congestion window for the log entries that this node, as the leader, sends to the peer.
    public CongestionWindow entries() {
        return entries;
    }

    /// Returns the congestion window for the proposals that this node, as a follower, sends to the peer.
    public CongestionWindow proposals() {
        return proposals;
    }

    /// Returns the extra time that a timeout must allow for sending `bytes` bytes to the peer over this link.
    public Duration allowance(long bytes) {
        return Duration.ofMillis(1000 * bytes / BYTES_PER_SECOND_MIN)
                .plusNanos(isFar() ? ROUND_TRIPS_OF_A_CALL * roundTripNanos : 0);
    }

    /// Marks the peer as slow, so that other peers are preferred for the next 30 seconds.
    public void markSlow() {
        slowUntilNanos = clock.getAsLong() + SLOW_NANOS;
    }

    public boolean isSlow() {
        return slowUntilNanos - clock.getAsLong() > 0;
    }

    /// Records that bytes of an answer have just arrived from the peer.
    public void answered() {
        answeredNanos = OptionalLong.of(clock.getAsLong());
    }

    public boolean hasAnsweredWithin(Duration time) {
        OptionalLong last = answeredNanos;
        return last.isPresent() && clock.getAsLong() - last.getAsLong() < time.toNanos();
    }

    /// Returns the rate at which the peer receives file contents from this node, as reported by the peer.
    public OptionalLong peersRate() {
        return peersRate;
    }

    public void peerReceives(long bytesPerSecond) {
        peersRate = OptionalLong.of(bytesPerSecond);
    }

    /// Returns whether the peer answered the last compressed call. A machine without Zstandard does not.
    public boolean takesCompressed() {
        return takesCompressed;
    }

    public void setTakesCompressed(boolean takes) {
        takesCompressed = takes;
    }
}
