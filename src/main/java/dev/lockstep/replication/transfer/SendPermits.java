package dev.lockstep.replication.transfer;

import dev.lockstep.base.failure.Io;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Lets reader nodes download a large file from each other, so that no server has to send the file to all
/// readers. Each node that has the file grants a download permit to one reader at a time. The other readers keep
/// asking all nodes that have the file for a permit. Thread-safe.
final class SendPermits {
    static final String TURN = Transfer.PREFIX + "turn";

    private static final Bytes YES = Bytes.utf8("yes");
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration PAUSE = Duration.ofMillis(250);

    /// After waiting this long for a download permit, a reader node downloads without one, because the readers
    /// that hold the permits may be slow.
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);

    /// An unused download permit expires after this time. Once the download has started over a stream, the permit
    /// is valid until the stream ends.
    private static final long GRANTED_NANOS = Duration.ofSeconds(2).toNanos();

    private final PeerLink link;
    private final LongSupplier clock;
    private final Map<Digest, Long> grantedNanos = new HashMap<>();
    private final Map<Digest, Integer> sending = new HashMap<>();

    SendPermits(PeerLink link, LongSupplier clock) {
        this.link = link;
        this.clock = clock;
    }

    // --- at the receiver ---

    /// Waits for a permit, and returns the peer that has granted it.
    ///
    /// @param peers the peers to ask, in order of preference
    /// @return empty if no peer grants permits for the content, or if the wait has timed out
    Optional<NodeId> await(Digest content, List<NodeId> peers) throws InterruptedException {
        long beganNanos = clock.getAsLong();
        List<NodeId> answering = new ArrayList<>(peers);
        while (clock.getAsLong() - beganNanos < WAIT_MAX.toNanos()) {
            boolean isAnyBusy = false;
            for (NodeId holder : holders(content, answering)) {
                Bytes answer = answer(link.call(holder, TURN, content.bytes(), ASK_TIMEOUT));
                if (answer != null && answer.equals(YES)) {
                    return Optional.of(holder);
                }
                isAnyBusy |= answer != null;
            }
            if (!isAnyBusy) {
                break;
            }
            Thread.sleep(PAUSE);
        }
        return Optional.empty();
    }

    /// Returns the peers that have the content, and removes the peers that do not respond from `peers`.
    private List<NodeId> holders(Digest content, List<NodeId> peers) {
        Map<NodeId, CompletableFuture<Bytes>> asked = new LinkedHashMap<>();
        peers.forEach(
                peer -> asked.put(peer, link.call(peer, Transfer.HAS, Transfer.some(List.of(content)), ASK_TIMEOUT)));
        List<NodeId> holders = new ArrayList<>();
        asked.forEach((peer, call) -> {
            Bytes answer = answer(call);
            if (answer == null) {
                peers.remove(peer);
            } else if (Messages.decode(Wire.HasAnswer.parser(), answer).getIsHere(0)) {
                holders.add(peer);
            }
        });
        return holders;
    }

    /// Returns the answer to a call, or null if the peer does not respond or runs a version that does not support
    /// the call.
    private static @Nullable Bytes answer(CompletableFuture<Bytes> call) {
        return Io.orNull(() -> Transfer.await(call, ASK_TIMEOUT));
    }

    // --- at the sender ---

    /// Answers a peer's request for a download permit. The method name of that request is [#TURN].
    synchronized Bytes grant(Digest content) {
        long nowNanos = clock.getAsLong();
        grantedNanos.values().removeIf(since -> nowNanos - since > GRANTED_NANOS);
        return sending.containsKey(content) || grantedNanos.putIfAbsent(content, nowNanos) != null ? Bytes.EMPTY : YES;
    }

    synchronized void begin(Digest content) {
        grantedNanos.remove(content);
        sending.merge(content, 1, Integer::sum);
    }

    synchronized void end(Digest content) {
        sending.computeIfPresent(content, (_, count) -> count == 1 ? null : count - 1);
    }
}
