package dev.lockstep.replication.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.RelativePath;
import dev.lockstep.replication.watch.Hint.Cause;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BurstTest {
    private static final long MILLISECOND = 1_000_000;

    private final BurstDetector bursts = new BurstDetector();
    private long nowNanos;

    @Test
    void infrequentSavesAreNotDelayed() {
        assertThat(pauseAfter(1000, Cause.CLOSED, 3 * MILLISECOND)).isZero();
    }

    @Test
    void rapidFileSavesAreBatched() {
        assertThat(pauseAfter(BurstDetector.EVENTS - 1, Cause.CLOSED, MILLISECOND / 10))
                .isZero();
        assertThat(pauseAfter(1, Cause.CLOSED, MILLISECOND / 10)).isEqualTo(BurstDetector.PAUSE_NANOS);
    }

    @Test
    void longBurstIsReadInLargerBatchesUntilItEnds() {
        assertThat(pauseAfter(BurstDetector.LONG_EVENTS - 1, Cause.CLOSED, MILLISECOND / 10))
                .isEqualTo(BurstDetector.PAUSE_NANOS);
        assertThat(pauseAfter(1, Cause.CLOSED, MILLISECOND / 10)).isEqualTo(BurstDetector.LONG_PAUSE_NANOS);
        assertThat(pauseAfter(1, Cause.CLOSED, 100 * MILLISECOND)).isEqualTo(BurstDetector.LONG_PAUSE_NANOS);
        assertThat(pauseAfter(1, Cause.CLOSED, 200 * MILLISECOND)).isZero();
    }

    @Test
    void savingAFileStopsTheBatchingOfInotifyDeleteEvents() {
        assertThat(pauseAfter(BurstDetector.EVENTS - 1, Cause.DELETED, 3 * MILLISECOND))
                .isZero();
        assertThat(pauseAfter(1, Cause.DELETED, 3 * MILLISECOND)).isEqualTo(BurstDetector.DELETING_PAUSE_NANOS);
        assertThat(pauseAfter(1, Cause.CLOSED, 3 * MILLISECOND)).isZero();
        assertThat(pauseAfter(1, Cause.DELETED, 3 * MILLISECOND)).isZero();
    }

    @Test
    void deletionsAreNoLongerBatchedAfterAQuietPeriod() {
        long _ = pauseAfter(BurstDetector.EVENTS, Cause.DELETED, MILLISECOND);
        assertThat(pauseAfter(1, Cause.DELETED, BurstDetector.DELETING_PAUSE_NANOS))
                .isZero();
    }

    @Test
    void ownWritesAreBatchedUntilTheyEnd() {
        assertThat(bursts.pauseNanos(3, 3, List.of(), nowNanos)).isZero();
        assertThat(bursts.pauseNanos(BurstDetector.EVENTS, BurstDetector.EVENTS, List.of(), nowNanos))
                .isEqualTo(BurstDetector.LONG_PAUSE_NANOS);
        assertThat(pauseAfter(1, Cause.CLOSED, 3 * MILLISECOND)).isZero();
    }

    @Test
    void burstOfOwnWritesOutlastsTheGapBetweenTwoSlices() {
        long _ = bursts.pauseNanos(BurstDetector.EVENTS, BurstDetector.EVENTS, List.of(), 0);

        assertThat(bursts.pauseNanos(1, 1, List.of(), 100 * MILLISECOND)).isEqualTo(BurstDetector.LONG_PAUSE_NANOS);
        assertThat(bursts.pauseNanos(1, 1, List.of(), 300 * MILLISECOND)).isZero();
    }

    private long pauseAfter(int reads, Cause cause, long gapNanos) {
        long pauseNanos = 0;
        for (int i = 0; i < reads; i++) {
            nowNanos += gapNanos;
            pauseNanos = bursts.pauseNanos(1, 0, List.of(new Hint.Dirty(RelativePath.of("f"), cause)), nowNanos);
            nowNanos += pauseNanos;
            bursts.resumed(nowNanos);
        }
        return pauseNanos;
    }
}
