package dev.lockstep.replication.scan.compare;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.disk.folder.metadata.Kind;
import dev.lockstep.disk.folder.metadata.Stamp;
import java.time.Instant;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;

final class StampProofTest {
    private final StampProof proof = new StampProof(0, InstantSource.fixed(Instant.ofEpochMilli(100_700)));

    /// Otherwise, a second write of the same size within that second would never be noticed.
    @Test
    void fileWithTimesInWholeSecondsIsNotSettledForTwoSeconds() {
        assertThat(proof.isChangedThisTick(changedAt(100_000_000_000L))).isTrue();
        assertThat(proof.isChangedThisTick(changedAt(99_000_000_000L))).isTrue();
        assertThat(proof.isChangedThisTick(changedAt(98_000_000_000L))).isFalse();
    }

    @Test
    void fileWithExactTimesIsSettledImmediately() {
        assertThat(proof.isChangedThisTick(changedAt(100_699_999_999L))).isFalse();
    }

    private static Stamp changedAt(long nanos) {
        return new Stamp(Kind.FILE, 1, 1, 0, 10, nanos, nanos, 0644, 1, 0, 0);
    }
}
