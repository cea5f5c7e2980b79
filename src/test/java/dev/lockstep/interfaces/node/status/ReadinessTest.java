package dev.lockstep.interfaces.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ReadinessTest {
    private long seconds;
    private final Readiness readiness = new Readiness(() -> TimeUnit.SECONDS.toNanos(seconds));

    @Test
    void nodeInATwoVoterClusterStaysReadyWhenThereIsNoLeader() {
        seconds = 1_000_000;
        assertThat(readiness.isReady(true, false, true)).isTrue();
    }

    @Test
    void leaderlessNodeEventuallyBecomesReadyInATwoVoterCluster() {
        assertThat(readiness.isReady(false, false, true)).isFalse();
        seconds = 10;
        assertThat(readiness.isReady(false, false, true)).isTrue();
        assertThat(readiness.isReady(false, false, false)).isFalse();
    }

    @Test
    void leaderLossMakesANodeUnreadyInAThreeVoterCluster() {
        assertThat(readiness.isReady(true, true, false)).isTrue();
        seconds = 2;
        assertThat(readiness.isReady(true, false, false)).isTrue();
        seconds = 6;
        assertThat(readiness.isReady(true, false, false)).isFalse();
    }
}
