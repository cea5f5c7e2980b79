package dev.lockstep.cluster.members;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

final class RecoveryIdTest {
    private static final Instant NOW = Instant.parse("2027-01-05T12:00:00Z");

    private static long offsetAt(Instant recovery) {
        return RecoveryId.tokenOffset(RecoveryId.at(recovery));
    }

    @Test
    void tokensAfterARecoveryExceedThoseOfTheLostMembers() {
        assertThat(offsetAt(NOW)).isGreaterThan(1_000_000_000_000L);
        assertThat(offsetAt(NOW.plusSeconds(10))).isGreaterThan(offsetAt(NOW) + 1_000_000);
    }

    @Test
    void tokensAreExactAsFloatingPointNumbers() {
        assertThat(offsetAt(Instant.parse("2200-01-01T00:00:00Z"))).isBetween(offsetAt(NOW), 1L << 53);
    }

    @Test
    void tokensAreLogIndexesUnlessThisReleaseHasRecoveredTheCluster() {
        assertThat(RecoveryId.tokenOffset(0)).isZero();
        assertThat(RecoveryId.tokenOffset(-7)).isZero();
        assertThat(RecoveryId.tokenOffset(0x1234_5678_9abc_def0L)).isZero();
    }
}
