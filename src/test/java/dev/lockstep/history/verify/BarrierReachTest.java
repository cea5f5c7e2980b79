package dev.lockstep.history.verify;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Address;
import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.Member;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.StoreId;
import dev.lockstep.cluster.consensus.MemberList;
import dev.lockstep.cluster.consensus.PeerCalls;
import dev.lockstep.cluster.members.PeerQuestions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// Tests how `lockstep sync` waits for the other members if some members are unreachable or still joining.
final class BarrierReachTest {
    private static final Member SELF = member(1);
    private static final Member OTHER = member(2);

    private final AtomicInteger calls = new AtomicInteger();

    static Member member(int number) {
        return new Member(
                new NodeId("node" + number),
                new StoreId(Integer.toString(number).repeat(16)),
                new Address("127.0.0.1", number));
    }

    /// @param silent the number of calls that fail before the peer answers for the first time
    private PeerQuestions questions(int silent) {
        PeerCalls port = new PeerCalls() {
            @Override
            public CompletableFuture<Bytes> call(Target peer, String method, Bytes request, Duration timeout) {
                return calls.incrementAndGet() <= silent
                        ? CompletableFuture.failedFuture(new IOException("Connection refused"))
                        : CompletableFuture.completedFuture(Bytes.EMPTY);
            }

            @Override
            public void close() {}
        };
        return new PeerQuestions(SELF, port, () -> List.of(SELF, OTHER), () -> List.of(SELF, OTHER));
    }

    private List<String> notPlaced(int silent, Duration timeout) throws InterruptedException {
        List<String> unsettled = new ArrayList<>();
        Barrier.awaitPeers(
                questions(silent),
                7,
                false,
                Set.of(),
                System.nanoTime() + timeout.toNanos(),
                unsettled,
                new ArrayList<>());
        return unsettled;
    }

    @Test
    void syncCommandListsServersThatAreStillJoining() {
        Member witness = member(3);
        Member promoted = member(4);
        Member learner = member(5);
        Member reader = member(6);
        MemberList members = new MemberList(
                9,
                List.of(SELF, OTHER, witness, promoted),
                List.of(learner, reader),
                Optional.of(witness),
                List.of(reader),
                List.of());

        assertThat(Barrier.joining(SELF.node(), members, List.of(OTHER.node(), reader.node())))
                .containsExactly("node4", "node5");
    }

    @Test
    void syncCommandRetriesIfAPeerIsStillStarting() throws InterruptedException {
        assertThat(notPlaced(2, Duration.ofMinutes(1))).isEmpty();
        assertThat(calls).hasValue(3);
    }

    @Test
    void unreachableServerIsReportedAfterTheTimeout() throws InterruptedException {
        assertThat(notPlaced(Integer.MAX_VALUE, Duration.ofMillis(1)))
                .containsExactly("node2 cannot be reached: Connection refused");
    }
}
