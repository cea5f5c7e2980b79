package dev.lockstep.replication.transfer;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Digest;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Messages;
import dev.lockstep.base.wire.Wire;
import java.io.IOException;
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

/// Lets readers pass a large content on to each other, so that no server has to send it to all of them. A node that has
/// the content gives one reader at a time a permit, and the others ask again. Thread-safe.
final class SendPermits {
    static final String TURN = Transfer.PREFIX + "turn";

    private static final Bytes YES = Bytes.utf8("yes");
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration PAUSE = Duration.ofMillis(250);

    /// After so long a reader fetches without a permit: those who have one may be slow.
    private static final Duration WAIT_MAX = Duration.ofMinutes(2);

    /// A permit lasts for this long, and then as long as a stream sends the content.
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

    /// Waits for a permit.
    ///
    /// @param peers in the order in which they are preferred
    /// @return empty if none of them gives permits for the content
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

    /// @param peers loses those that do not answer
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

    /// @return null also from builds that give no permits
    private static @Nullable Bytes answer(CompletableFuture<Bytes> call) {
        try {
            return Transfer.await(call, ASK_TIMEOUT);
        } catch (IOException unanswered) {
            return null;
        }
    }

    // --- at the sender ---

    /// Answers the call [#TURN].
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
