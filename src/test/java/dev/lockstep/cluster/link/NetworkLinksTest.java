package dev.lockstep.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class NetworkLinksTest {
    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");

    private long nowNanos;
    private final NetworkLinks links = new NetworkLinks(() -> nowNanos);

    private void far(NodeId peer, int bytesPerSecond) {
        links.to(peer).measured(Duration.ofMillis(30));
        CongestionWindow window = links.to(peer).contents();
        CongestionWindow.Flight flight = window.begin(bytesPerSecond);
        nowNanos += 1_000_000_000;
        window.arrived(flight);
        window.end(flight);
    }

    @Test
    void oneFastRoundTripIsEnoughToClassifyALinkAsLowLatency() {
        NetworkLink link = links.to(A);
        link.measured(Duration.ofMillis(200));
        assertThat(link.isFar()).isTrue();

        link.measured(Duration.ofMillis(1));
        link.measured(Duration.ofMillis(900));

        assertThat(link.isFar()).isFalse();
    }

    @Test
    void downloadsPreferNearbyPeersAndThenPeersWithHigherBandwidth() {
        far(A, 100_000);
        far(B, 1_000_000);

        assertThat(links.bestSourceFirst(List.of(A, B, C))).containsExactly(C, B, A);
    }

    @Test
    void slowPeerIsTemporarilyTheLastChoiceForDownloads() {
        links.to(A).markSlow();
        assertThat(links.bestSourceFirst(List.of(A, B))).containsExactly(B, A);

        nowNanos += Duration.ofMinutes(1).toNanos();

        assertThat(links.bestSourceFirst(List.of(A, B))).containsExactly(A, B);
    }

    @Test
    void downloadSwitchesToAnotherPeerOnlyIfThatPeerIsClearlyFaster() {
        far(A, 100_000);
        far(B, 150_000);
        assertThat(links.isBetterSource(B, A, true, true)).isFalse();
        assertThat(links.isBetterSource(C, A, false, true)).isTrue();
        assertThat(links.isBetterSource(A, C, true, true))
                .as("a high-latency source does not replace a low-latency source")
                .isFalse();

        far(B, 300_000);

        assertThat(links.isBetterSource(B, A, false, true)).isTrue();
        assertThat(links.isBetterSource(B, A, false, false))
                .as("switching is not worthwhile for a small file")
                .isFalse();
    }

    @Test
    void rateLimitDelaysTransfersUntilTheLimitIsRemoved() {
        RateLimit limit = links.sending();
        limit.set(100_000);
        assertThat(limit.take(50_000)).isZero();
        assertThat(limit.take(50_000)).hasMillis(500);
        assertThat(limit.take(50_000)).hasMillis(1000);

        nowNanos += Duration.ofHours(1).toNanos();
        assertThat(limit.take(100_000)).isZero();
        assertThat(limit.take(100_000))
                .as("an idle period does not build up a burst allowance")
                .hasMillis(1000);

        limit.set(0);
        assertThat(limit.take(100_000)).isZero();
    }
}
