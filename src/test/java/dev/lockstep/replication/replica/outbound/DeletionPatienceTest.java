package dev.lockstep.replication.replica.outbound;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class DeletionPatienceTest {
    private static final long SECOND = 1_000_000_000;

    private final DeletionPatience patience = new DeletionPatience();

    @Test
    void timeOfAnIncompleteScanDoesNotCount() {
        patience.begin(0);
        patience.setPaused(true, SECOND);
        patience.setPaused(false, 60 * SECOND);

        assertThat(patience.leftNanos(60 * SECOND)).isEqualTo(SECOND);
        assertThat(patience.leftNanos(61 * SECOND)).isZero();
    }

    @Test
    void onlyProgressOrAnotherDeletionRestoresIt() {
        patience.begin(0);
        patience.begin(2 * SECOND);
        assertThat(patience.leftNanos(2 * SECOND)).isZero();

        patience.renew(3 * SECOND);
        assertThat(patience.leftNanos(3 * SECOND)).isPositive();

        patience.giveUp();
        patience.begin(3 * SECOND);
        assertThat(patience.leftNanos(3 * SECOND)).isZero();

        patience.end();
        patience.begin(3 * SECOND);
        assertThat(patience.leftNanos(3 * SECOND)).isPositive();
    }
}
