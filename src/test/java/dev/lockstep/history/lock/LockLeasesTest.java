package dev.lockstep.history.lock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.base.model.NodeId;
import dev.lockstep.base.model.RelativePath;
import dev.lockstep.cluster.catalog.records.Command;
import dev.lockstep.cluster.catalog.records.HeldLock;
import dev.lockstep.cluster.catalog.records.LockRun;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class LockLeasesTest {
    private static final Instant NOW = Instant.parse("2026-03-18T03:00:00Z");
    private static final RelativePath PATH = RelativePath.of("reports");
    private static final HeldLock OTHER = new HeldLock(5, 5, "0123456789abcdef", new NodeId("web2"), "ann", 0, true);

    private long nowNanos;
    private final LockLeases leases = new LockLeases(new NodeId("web1"), () -> nowNanos, () -> NOW);

    @ParameterizedTest
    @CsvSource({
        "PT24H, PT22H29M, true",
        "PT24H, PT22H30M, false",
        // A daily job on the day on which daylight saving time begins, after a start that was a second late.
        "PT24H, PT22H59M59S, false",
        "PT10M, PT8M59S, true",
        "PT10M, PT9M, false",
        "PT10M, -PT1M, true",
        "PT10M, -PT1M1S, false"
    })
    void runCountsForAtMostOnePeriodWhateverItsClockShowed(Duration period, Duration age, boolean isRecent) {
        assertThat(leases.isRecent(new LockRun(1, NOW.minus(age).toEpochMilli(), 0), period))
                .isEqualTo(isRecent);
    }

    @Test
    void lockOfAnotherNodeIsTakenOnlyOnRequestAndAfterTheLeaseMustHaveEnded() {
        assertThat(pursue(LockLeases.LockClaim.Mode.TAKE_OVER)).isEmpty();
        nowNanos += Lease.LENGTH.plus(Lease.GRACE).toNanos();
        assertThat(pursue(LockLeases.LockClaim.Mode.TAKE_OVER)).isEmpty();

        nowNanos = LockLeases.TAKEOVER_AFTER.toNanos();

        assertThat(pursue(LockLeases.LockClaim.Mode.ACQUIRE)).isEmpty();
        assertThat(leases.expire(Map.of(PATH, OTHER), _ -> false)).isEmpty();
        assertThat(leases.expire(Map.of(PATH, OTHER), _ -> true)).containsExactly(LockLeases.swap(PATH, 5, null));
        assertThat(pursue(LockLeases.LockClaim.Mode.TAKE_OVER))
                .map(Command.SwapLock::version)
                .contains(5L);
    }

    private Optional<Command.SwapLock> pursue(LockLeases.LockClaim.Mode mode) {
        return leases.pursue(new LockLeases.LockClaim(PATH, "fedcba9876543210", "bob", mode), Optional.of(OTHER));
    }
}
