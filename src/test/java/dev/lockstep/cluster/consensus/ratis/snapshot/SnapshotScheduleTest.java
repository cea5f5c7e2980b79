package dev.lockstep.cluster.consensus.ratis.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SnapshotScheduleTest {
    private final SnapshotSchedule pace = new SnapshotSchedule(1000, 16_000);

    @Test
    void newNodeGetsNoSnapshotIfReplayingTheLogIsCheaper() {
        pace.applied(1000);
        assertThat(pace.requestIfCheaper(0)).isFalse();

        pace.applied(1000);
        assertThat(pace.requestIfCheaper(4000)).isFalse();
        assertThat(pace.isDue(2, null)).isFalse();
    }

    @Test
    void manyChangesInFewBytesMakeASnapshotCheaper() {
        pace.applied(1000);
        pace.changed(100);
        assertThat(pace.isDue(1, null)).isFalse();

        assertThat(pace.requestIfCheaper(4000)).isTrue();
        assertThat(pace.isDue(1, null)).isTrue();
    }

    @Test
    void repeatedRequestsCauseOnlyOneSnapshot() {
        pace.applied(2001);
        assertThat(pace.requestIfCheaper(4000)).isTrue();
        assertThat(pace.isDue(1, null)).isTrue();

        pace.begun(1);
        assertThat(pace.requestIfCheaper(4000)).isTrue();
        assertThat(pace.isDue(2, null)).isFalse();

        pace.finished();
        assertThat(pace.requestIfCheaper(4000)).isFalse();
    }
}
