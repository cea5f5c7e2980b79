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

/// The network links from one node to all its peers. Thread-safe.
public final class NetworkLinks {
    /// The maximum round-trip time at which a peer still counts as near (low-latency).
    public static final Duration NEAR = Duration.ofMillis(5);

    private final LongSupplier clock;
    private final Duration near;
    private final Map<NodeId, NetworkLink> byPeer = new ConcurrentHashMap<>();
    private final RateLimit sending;
    private final RateLimit receiving;
    private volatile OptionalLong lostNanos = OptionalLong.empty();

    /// @param clock a monotonic clock in nanoseconds
    public NetworkLinks(LongSupplier clock, Duration near) {
        this.clock = clock;
        this.near = near;
        this.sending = new RateLimit(clock);
        this.receiving = new RateLimit(clock);
    }

    public NetworkLinks(LongSupplier clock) {
        this(clock, NEAR);
    }

    public NetworkLink to(NodeId peer) {
        return byPeer.computeIfAbsent(peer, _ -> new NetworkLink(clock, near));
    }

    /// Returns the rate limit for the file contents that this node sends to all high-latency peers combined.
    public RateLimit sending() {
        return sending;
    }

    /// Returns the rate limit for the file contents that this node receives from all high-latency peers combined.
    public RateLimit receiving() {
        return receiving;
    }

    /// Records that a file transfer call has timed out without an answer.
    public void callWasLost() {
        lostNanos = OptionalLong.of(clock.getAsLong());
    }

    public boolean wasCallLostWithin(Duration time) {
        OptionalLong last = lostNanos;
        return last.isPresent() && clock.getAsLong() - last.getAsLong() < time.toNanos();
    }

    /// Sorts peers by their suitability as sources of file contents, best first.
    public List<NodeId> bestSourceFirst(Collection<NodeId> peers) {
        return bestFirst(peers, link -> link.contents().rate());
    }

    /// Sorts peers by their suitability as receivers of file contents, best first.
    public List<NodeId> bestReceiverFirst(Collection<NodeId> peers) {
        return bestFirst(peers, NetworkLink::peersRate);
    }

    /// Sorts peers, best first. Low-latency peers come first, in the given order, followed by high-latency peers
    /// in descending order of their rate. Peers that were recently slow come last. A peer with an unknown rate is
    /// ranked as the fastest, so that the peer is used and its rate gets measured.
    private List<NodeId> bestFirst(Collection<NodeId> peers, Function<NetworkLink, OptionalLong> rate) {
        record Merit(NodeId peer, boolean isSlow, boolean isFar, long rate, Duration roundTrip) {}
        return peers.stream()
                .map(peer -> {
                    NetworkLink link = to(peer);
                    return link.isFar()
                            ? new Merit(
                                    peer,
                                    link.isSlow(),
                                    true,
                                    rate.apply(link).orElse(Long.MAX_VALUE),
                                    link.roundTrip().orElseThrow())
                            : new Merit(peer, link.isSlow(), false, 0, Duration.ZERO);
                })
                .sorted(Comparator.comparing(Merit::isSlow)
                        .thenComparing(Merit::isFar)
                        .thenComparingLong(one -> -one.rate())
                        .thenComparing(Merit::roundTrip))
                .map(Merit::peer)
                .toList();
    }

    /// Returns whether a running download should switch from the peer `current` to the peer `other`. Both peers
    /// have the requested file content.
    ///
    /// @param isLate whether the current source has kept this node waiting for a second
    /// @param isLarge whether so much remains to be downloaded that switching to a faster peer pays off, although
    ///     the bytes in flight are lost
    public boolean isBetterSource(NodeId other, NodeId current, boolean isLate, boolean isLarge) {
        NetworkLink to = to(other);
        NetworkLink from = to(current);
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
