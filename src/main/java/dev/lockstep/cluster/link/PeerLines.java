package dev.lockstep.cluster.link;

import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;

/// The lines of one node to all its peers. Thread-safe.
public final class PeerLines {
    /// The longest round trip to a near peer.
    public static final Duration NEAR = Duration.ofMillis(5);

    private final LongSupplier clock;
    private final Duration near;
    private final Map<NodeId, PeerLine> byPeer = new ConcurrentHashMap<>();
    private final RateLimit sending;
    private final RateLimit receiving;
    private volatile OptionalLong lostNanos = OptionalLong.empty();

    /// @param clock monotonic, nanoseconds
    public PeerLines(LongSupplier clock, Duration near) {
        this.clock = clock;
        this.near = near;
        this.sending = new RateLimit(clock);
        this.receiving = new RateLimit(clock);
    }

    public PeerLines(LongSupplier clock) {
        this(clock, NEAR);
    }

    public PeerLine to(NodeId peer) {
        return byPeer.computeIfAbsent(peer, _ -> new PeerLine(clock, near));
    }

    /// For the contents that this node sends to all far peers together.
    public RateLimit sending() {
        return sending;
    }

    /// For the contents that this node receives from all far peers together.
    public RateLimit receiving() {
        return receiving;
    }

    /// Notes that a call with files has ended in silence.
    public void callWasLost() {
        lostNanos = OptionalLong.of(clock.getAsLong());
    }

    public boolean wasCallLostWithin(Duration time) {
        OptionalLong last = lostNanos;
        return last.isPresent() && clock.getAsLong() - last.getAsLong() < time.toNanos();
    }

    /// Orders peers as sources of contents.
    public List<NodeId> bestSourceFirst(Collection<NodeId> peers) {
        return bestFirst(peers, line -> line.contents().rate());
    }

    /// Orders peers as receivers of contents.
    public List<NodeId> bestReceiverFirst(Collection<NodeId> peers) {
        return bestFirst(peers, PeerLine::peersRate);
    }

    /// Those that were slow lately come last. Near ones come first, in the given order; far ones by their rate. An
    /// unknown rate counts as the best, so that it gets measured.
    private List<NodeId> bestFirst(Collection<NodeId> peers, Function<PeerLine, OptionalLong> rate) {
        record Merit(NodeId peer, boolean isSlow, boolean isFar, long rate, Duration roundTrip) {}
        return peers.stream()
                .map(peer -> {
                    PeerLine line = to(peer);
                    return line.isFar()
                            ? new Merit(
                                    peer,
                                    line.isSlow(),
                                    true,
                                    rate.apply(line).orElse(Long.MAX_VALUE),
                                    line.roundTrip().orElseThrow())
                            : new Merit(peer, line.isSlow(), false, 0, Duration.ZERO);
                })
                .sorted(Comparator.comparing(Merit::isSlow)
                        .thenComparing(Merit::isFar)
                        .thenComparingLong(one -> -one.rate())
                        .thenComparing(Merit::roundTrip))
                .map(Merit::peer)
                .toList();
    }

    /// Whether it pays to leave a source for another one that has the content, too.
    ///
    /// @param isLate whether the current source has let this node wait for a second
    /// @param isLarge whether so much is left that a higher rate makes up for the bytes under way
    public boolean isBetterSource(NodeId other, NodeId current, boolean isLate, boolean isLarge) {
        PeerLine to = to(other);
        PeerLine from = to(current);
        if (other.equals(current) || to.isSlow() || to.contents().isStalled()) {
            return false;
        }
        if (!from.isFar()) {
            return isLate && !to.isFar();
        }
        OptionalLong rate = from.contents().rate();
        return !to.isFar()
                || from.contents().isStalled()
                || (isLarge && rate.isPresent() && to.contents().rate().orElse(Long.MAX_VALUE) / 2 > rate.getAsLong());
    }
}
