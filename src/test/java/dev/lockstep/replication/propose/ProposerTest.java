package dev.lockstep.replication.propose;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.Bytes;
import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.OperationId;
import dev.lockstep.base.model.Receipt;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProposerTest {
    private static final NodeId NODE = new NodeId("branch");
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();

    private final List<CompletableFuture<Long>> sent = new ArrayList<>();
    private int windowBytes;
    private final Proposer proposer = new Proposer(
            NODE,
            1,
            new Proposer.Cluster(this::send, () -> windowBytes),
            _ -> Bytes.EMPTY,
            Runnable::run,
            () -> 1,
            InstantSource.fixed(Instant.EPOCH));

    private CompletableFuture<Long> send(Bytes command) {
        sent.add(new CompletableFuture<>());
        return sent.getLast();
    }

    @BeforeEach
    void openSession() {
        proposer.openSession(() -> 0);
        assertThat(proposer.answered(Receipt.of(new OperationId(NODE, 1, 1), Bytes.EMPTY)))
                .isEqualTo(Proposer.Consequence.SESSION_OPENED);
        sent.clear();
    }

    private Receipt propose(Bytes command) {
        Receipt receipt = Receipt.of(proposer.next(), command);
        proposer.propose(receipt, command);
        return receipt;
    }

    private void fill() {
        while (proposer.hasRoom()) {
            propose(Bytes.wrap(new byte[proposer.fittingBytes()]));
        }
    }

    @Test
    void clientSessionEndsIfADifferentProposalCommitsWithTheSameId() {
        Receipt own = propose(Bytes.utf8("after the revert"));

        Proposer.Consequence effect = proposer.answered(Receipt.of(own.operation(), Bytes.utf8("before the revert")));

        assertThat(effect).isEqualTo(Proposer.Consequence.SESSION_LOST);
        assertThat(proposer.hasRoom()).isFalse();
    }

    @Test
    void sessionNumberFromBeforeARestartIsNotReused() {
        assertThat(proposer.outdated(propose(Bytes.utf8("a change")).operation()))
                .isEqualTo(Proposer.Consequence.SESSION_LOST);
        proposer.openSession(() -> 6);

        assertThat(proposer.answered(Receipt.of(new OperationId(NODE, 7, 1), Bytes.utf8("of the earlier run"))))
                .isEqualTo(Proposer.Consequence.SESSION_LOST);
        proposer.openSession(() -> 7);
        assertThat(proposer.answered(Receipt.of(new OperationId(NODE, 8, 1), Bytes.EMPTY)))
                .isEqualTo(Proposer.Consequence.SESSION_OPENED);
        assertThat(proposer.next()).isEqualTo(new OperationId(NODE, 8, 2));
    }

    @Test
    void committedProposalIsNotResentWhileTheNodeLagsBehind() {
        propose(Bytes.utf8("a change"));
        sent.getFirst().complete(7L);

        for (int minute = 1; minute < 4; minute++) {
            proposer.step(minute * MINUTE_NANOS, 6);
        }
        assertThat(sent).hasSize(1);

        proposer.step(4 * MINUTE_NANOS, 7);
        proposer.step(5 * MINUTE_NANOS, 7);
        assertThat(sent).as("resent after its log index gave no outcome").hasSize(2);
    }

    @ParameterizedTest
    @CsvSource({"0,4,4", "100000,5,10"})
    void moreProposalsMayBeInFlightOnAHighLatencyLink(int window, int atOnce, int proposals) {
        windowBytes = window;
        fill();
        assertThat(sent).hasSize(atOnce);

        sent.forEach(answer -> answer.complete(7L));
        fill();

        assertThat(sent).hasSize(proposals);
    }
}
