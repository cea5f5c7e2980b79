package dev.lockstep.cluster.link;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/// The line to one peer, as this node has measured it. A peer is *near* or *far* by its round trip. Bytes for a near
/// one travel as fast as they can; those for a far one are paced and compressed. Thread-safe.
public final class PeerLine {
    /// Half of 256 kbit/s, the thinnest line that is supported: two flows may share it.
    public static final long BYTES_PER_SECOND_MIN = 16_000;

    /// The shortest of the last few measurements counts: the others have waited in a queue.
    private static final int ROUND_TRIPS_KEPT = 10;
    /// A new connection with TLS takes three, and then the call takes one.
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

    PeerLine(LongSupplier clock, Duration near) {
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

    /// @return empty until it is measured
    public Optional<Duration> roundTrip() {
        long nanos = roundTripNanos;
        return nanos < 0 ? Optional.empty() : Optional.of(Duration.ofNanos(nanos));
    }

    /// False until the round trip is measured.
    public boolean isFar() {
        return roundTripNanos > nearNanos;
    }

    /// For the contents that this node fetches from the peer.
    public CongestionWindow contents() {
        return contents;
    }

    /// For the entries that this node sends to the peer as the leader.
    public CongestionWindow entries() {
        return entries;
    }

    /// For the proposals that this node sends to the peer as a follower.
    public CongestionWindow proposals() {
        return proposals;
    }

    /// The time that the peer may take in addition, because it cannot answer before these bytes have reached it.
    public Duration allowance(long bytes) {
        return Duration.ofMillis(1000 * bytes / BYTES_PER_SECOND_MIN)
                .plusNanos(isFar() ? ROUND_TRIPS_OF_A_CALL * roundTripNanos : 0);
    }

    /// Lets other peers be preferred for a while.
    public void markSlow() {
        slowUntilNanos = clock.getAsLong() + SLOW_NANOS;
    }

    public boolean isSlow() {
        return slowUntilNanos - clock.getAsLong() > 0;
    }

    /// Notes that bytes of an answer have arrived.
    public void answered() {
        answeredNanos = OptionalLong.of(clock.getAsLong());
    }

    public boolean hasAnsweredWithin(Duration time) {
        OptionalLong last = answeredNanos;
        return last.isPresent() && clock.getAsLong() - last.getAsLong() < time.toNanos();
    }

    /// The rate at which the peer receives contents from this node, by its own report.
    public OptionalLong peersRate() {
        return peersRate;
    }

    public void peerReceives(long bytesPerSecond) {
        peersRate = OptionalLong.of(bytesPerSecond);
    }

    /// Whether the peer has answered the last compressed call. Older builds know none.
    public boolean takesCompressed() {
        return takesCompressed;
    }

    public void setTakesCompressed(boolean takes) {
        takesCompressed = takes;
    }
}
