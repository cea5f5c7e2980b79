package dev.lockstep.cluster.link;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.simulation.VirtualTime;
import java.time.Duration;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests a [CongestionWindow] on a simulated link with a virtual clock. The link has a bandwidth, a latency, a
/// router queue and packet loss.
final class LinkSimulationTest {
    private static final int PACKET_BYTES = 1400;
    private static final long SECOND = 1_000_000_000;

    private final VirtualTime time = new VirtualTime();
    private final NetworkLink link = new NetworkLinks(time::nowNanos).to(new NodeId("far"));
    private final CongestionWindow window = link.contents();
    private final Random random = new Random(53);
    private long bytesPerSecond;
    private long roundTripNanos;
    private double loss;
    /// The time at which the router's queue will be empty.
    private long freeNanos;

    private long deliveredUpToNanos;
    private long deliveredBytes;
    private long longestQueueNanos;
    private int partBytes;

    private void open(int kilobits, int millis, double lost) {
        bytesPerSecond = kilobits * 125L;
        roundTripNanos = millis * 1_000_000L;
        loss = lost;
        link.measured(Duration.ofMillis(millis));
        fill();
    }

    /// Sends batches of bytes until the congestion window is full. As in TCP, a lost packet is retransmitted one
    /// round trip later, and delays all packets behind it.
    private void fill() {
        while (window.hasRoom()) {
            CongestionWindow.Flight flight = window.begin(partBytes > 0 ? partBytes : window.partBytes());
            long askedNanos = time.nowNanos() + roundTripNanos / 2;
            longestQueueNanos = Math.max(longestQueueNanos, freeNanos - askedNanos);
            long lost = IntStream.range(0, flight.bytes() / PACKET_BYTES)
                    .filter(_ -> random.nextDouble() < loss)
                    .count();
            freeNanos =
                    Math.max(freeNanos, askedNanos) + (flight.bytes() + lost * PACKET_BYTES) * SECOND / bytesPerSecond;
            deliveredUpToNanos =
                    Math.max(deliveredUpToNanos, freeNanos + roundTripNanos / 2 + (lost > 0 ? roundTripNanos : 0));
            time.at(deliveredUpToNanos, () -> {
                deliveredBytes += flight.bytes();
                window.arrived(flight);
                window.end(flight);
                fill();
            });
        }
    }

    /// @return the fraction of the link's bandwidth that was used
    private double run(int seconds) {
        long before = deliveredBytes;
        longestQueueNanos = 0;
        int _ = time.until(time.nowNanos() + seconds * SECOND, Integer.MAX_VALUE);
        return (double) (deliveredBytes - before) / bytesPerSecond / seconds;
    }

    @ParameterizedTest
    @CsvSource({
        "256,600,1100",
        "1000,30,300",
        "1000,100,300",
        "10000,30,120",
        "10000,100,120",
        "10000,600,350",
        "100000,30,120",
        "100000,100,120"
    })
    void congestionWindowSaturatesTheLinkWithoutFillingTheRouterQueue(int kilobits, int millis, int queueMillisMax) {
        open(kilobits, millis, 0);
        double _ = run(10);

        assertThat(run(60)).isGreaterThan(0.95);
        assertThat(Duration.ofNanos(longestQueueNanos)).isLessThan(Duration.ofMillis(queueMillisMax));
        assertThat(window.rate().orElseThrow()).isBetween(bytesPerSecond * 9 / 10, bytesPerSecond * 11 / 10);
        assertThat(window.isStalled()).isFalse();
    }

    @Test
    void fastLinkIsSaturatedWithinTwoSeconds() {
        open(100_000, 100, 0);
        double _ = run(2);

        assertThat(run(1)).isGreaterThan(0.95);
    }

    @Test
    void linkStaysSaturatedDespiteOnePercentPacketLoss() {
        open(10_000, 30, 0.01);
        double _ = run(10);

        assertThat(run(60)).isGreaterThan(0.9);
    }

    @Test
    void congestionWindowAdaptsToFallingAndRisingBandwidth() {
        open(100_000, 30, 0);
        double _ = run(5);

        bytesPerSecond /= 10;
        double _ = run(6);
        double _ = run(10);
        assertThat(Duration.ofNanos(longestQueueNanos)).isLessThan(Duration.ofMillis(120));

        bytesPerSecond *= 10;
        double _ = run(2);
        assertThat(run(5)).isGreaterThan(0.95);
    }

    /// Log entries cannot be split, so a single message can be larger than the congestion window.
    @Test
    void messagesLargerThanTheCongestionWindowAreSentOneAtATime() {
        partBytes = 256 << 10;
        open(1_000, 100, 0);
        double _ = run(10);

        assertThat(run(120)).isGreaterThan(0.9);
        assertThat(longestQueueNanos).isZero();
    }

    @Test
    void largeMessagesUseNearlyAllTheBandwidth() {
        partBytes = 256 << 10;
        open(10_000, 100, 0);
        double _ = run(10);

        assertThat(run(60)).isGreaterThan(0.95);
    }

    @Test
    void linkThatDeliversNothingIsReportedAsStalled() {
        open(10_000, 30, 0);
        double _ = run(5);

        bytesPerSecond = 1;
        double _ = run(2);

        assertThat(window.isStalled()).isTrue();
    }
}
