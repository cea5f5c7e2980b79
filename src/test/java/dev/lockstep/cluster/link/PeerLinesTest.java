package dev.lockstep.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PeerLinesTest {
    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");

    private long nowNanos;
    private final PeerLines lines = new PeerLines(() -> nowNanos);

    private void far(NodeId peer, int bytesPerSecond) {
        lines.to(peer).measured(Duration.ofMillis(30));
        CongestionWindow window = lines.to(peer).contents();
        CongestionWindow.Flight flight = window.begin(bytesPerSecond);
        nowNanos += 1_000_000_000;
        window.arrived(flight);
        window.end(flight);
    }

    @Test
    void oneShortRoundTripMakesAPeerNear() {
        PeerLine line = lines.to(A);
        line.measured(Duration.ofMillis(200));
        assertThat(line.isFar()).isTrue();

        line.measured(Duration.ofMillis(1));
        line.measured(Duration.ofMillis(900));

        assertThat(line.isFar()).isFalse();
    }

    @Test
    void nearComesBeforeFastAndFastBeforeThin() {
        far(A, 100_000);
        far(B, 1_000_000);

        assertThat(lines.bestSourceFirst(List.of(A, B, C))).containsExactly(C, B, A);
    }

    @Test
    void slowPeerComesLastForAWhile() {
        lines.to(A).markSlow();
        assertThat(lines.bestSourceFirst(List.of(A, B))).containsExactly(B, A);

        nowNanos += Duration.ofMinutes(1).toNanos();

        assertThat(lines.bestSourceFirst(List.of(A, B))).containsExactly(A, B);
    }

    @Test
    void sourceIsLeftOnlyForAClearlyBetterOne() {
        far(A, 100_000);
        far(B, 150_000);
        assertThat(lines.isBetterSource(B, A, true, true)).isFalse();
        assertThat(lines.isBetterSource(C, A, false, true)).isTrue();
        assertThat(lines.isBetterSource(A, C, true, true))
                .as("a far one for a near one")
                .isFalse();

        far(B, 300_000);

        assertThat(lines.isBetterSource(B, A, false, true)).isTrue();
        assertThat(lines.isBetterSource(B, A, false, false))
                .as("for a small content")
                .isFalse();
    }

    @Test
    void limitSpacesPartsAndEndsAtOnce() {
        RateLimit limit = lines.sending();
        limit.set(100_000);
        assertThat(limit.take(50_000)).isZero();
        assertThat(limit.take(50_000)).hasMillis(500);
        assertThat(limit.take(50_000)).hasMillis(1000);

        nowNanos += Duration.ofHours(1).toNanos();
        assertThat(limit.take(100_000)).isZero();
        assertThat(limit.take(100_000)).as("a pause saves nothing up").hasMillis(1000);

        limit.set(0);
        assertThat(limit.take(100_000)).isZero();
    }
}
