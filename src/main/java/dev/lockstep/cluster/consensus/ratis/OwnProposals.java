package dev.lockstep.cluster.consensus.ratis;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.cluster.consensus.transport.PeerPort;
import dev.lockstep.cluster.consensus.transport.RaftMembers;
import dev.lockstep.cluster.link.CongestionWindow;
import dev.lockstep.cluster.link.NetworkLink;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/// Tracks the proposals of this node that the leader has not answered yet. The leader writes its own proposals
/// directly to the log. Other nodes send each proposal to the leader in a separate call. A proposal never fails
/// merely because the link is slow. Thread-safe.
final class OwnProposals {
    static final String PROPOSE = PeerPort.LOG_CALLS + "offer";

    private static final Duration SILENCE_MAX = Duration.ofSeconds(3);
    /// The timeout for proposals that this node makes as the leader. Without a timeout, such a proposal might
    /// never complete if this node loses the leadership.
    private static final Duration LOCAL_TIMEOUT = Duration.ofSeconds(10);

    private static final int NEAR = Integer.MAX_VALUE;

    private final PeerPort port;
    private final ProposalOrder order;
    private final EarlyElection succession;
    private final Map<Long, CompletableFuture<?>> open = new ConcurrentHashMap<>();
    private final AtomicLong numbers = new AtomicLong();
    private final AtomicLong enteredBytes = new AtomicLong();

    OwnProposals(PeerPort port, ProposalOrder order, EarlyElection succession) {
        this.port = port;
        this.order = order;
        this.succession = succession;
    }

    /// @param entered completes once this node, as the leader, has committed the command
    CompletableFuture<Long> await(Bytes command, CompletableFuture<Long> entered) {
        long millis = LOCAL_TIMEOUT.toMillis()
                + 1000 * enteredBytes.addAndGet(command.size()) / NetworkLink.BYTES_PER_SECOND_MIN;
        long number = numbers.incrementAndGet();
        open.put(number, entered);
        return entered.orTimeout(millis, TimeUnit.MILLISECONDS).whenComplete((_, _) -> {
            var _ = open.remove(number);
            enteredBytes.addAndGet(-command.size());
        });
    }

    CompletableFuture<Long> forward(Member leader, Bytes command) {
        ProposalOrder.Numbered proposal = order.number(leader, command);
        CongestionWindow window = port.lines().to(leader.node()).proposals();
        CongestionWindow.Flight flight = window.begin(command.size());
        CompletableFuture<Bytes> call = port.carry(leader, PROPOSE, proposal.frame(), SILENCE_MAX);
        long number = numbers.incrementAndGet();
        open.put(number, call);
        return call.whenComplete((_, failure) -> {
                    var _ = open.remove(number);
                    window.end(flight);
                    if (failure == null) {
                        window.arrived(flight);
                    } else {
                        order.failed(proposal);
                        succession.failed(RaftMembers.peerId(leader), failure);
                    }
                })
                .thenApply(answer -> answer.buffer().getLong());
    }

    /// Fails all pending proposals. The previous leader may never answer them, and the new leader can accept them
    /// immediately.
    void leaderHasChanged() {
        open.values().forEach(call -> call.completeExceptionally(new IOException("the leader has changed")));
    }

    /// Returns the congestion window for proposals (see [RatisConsensus#windowBytes]). A follower uses the link
    /// to the leader. The leader needs only a majority to commit, so it uses the largest window that a majority
    /// of the voters can accept.
    int windowBytes(NodeId self, NodeId leader, List<NodeId> voters) {
        int bytes = leader.equals(self)
                ? voters.stream()
                        .map(one -> one.equals(self) ? NEAR : windowBytes(one, NetworkLink::entries))
                        .sorted(Comparator.reverseOrder())
                        .skip(voters.size() / 2)
                        .findFirst()
                        .orElse(NEAR)
                : windowBytes(leader, NetworkLink::proposals);
        return bytes == NEAR ? 0 : bytes;
    }

    private int windowBytes(NodeId peer, Function<NetworkLink, CongestionWindow> window) {
        NetworkLink link = port.lines().to(peer);
        return link.isFar() ? window.apply(link).bytes() : NEAR;
    }
}
