package dev.lockstep.interfaces.overview;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.wire.Wire;
import org.junit.jupiter.api.Test;

final class StallDetectorTest {
    private static final NodeId BRANCH = new NodeId("branch");

    private final StallDetector standstills = new StallDetector();
    private final Wire.NodeReport.Builder report = Wire.NodeReport.newBuilder().setAppliedIndex(7);

    private long stillAt(long nowMillis) {
        return standstills.stillMillis(BRANCH, report.build(), 7, nowMillis);
    }

    @Test
    void fetchingDataResetsTheStallTimer() {
        assertThat(stillAt(0) + stillAt(50)).as("an idle member is not stalled").isZero();
        report.setPending(1);
        assertThat(stillAt(100)).isZero();
        assertThat(stillAt(130)).isEqualTo(30);

        report.setFetchedBytes(1);

        assertThat(stillAt(140)).isZero();
        assertThat(stillAt(145)).isEqualTo(5);
    }
}
