package dev.lockstep.cluster.consensus.ratis.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.lockstep.effort.Effort;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.apache.ratis.util.FileUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Injects faults into clusters of real Ratis servers, and checks the guarantees of Raft (see [RaftOracle]).
///
/// A seed determines the faults, but not the timing of the threads, so a failure may need several runs to appear
/// again. `-Dlockstep.seed=N` sets the first seed, and `-Dlockstep.seeds=N` the number of seeds.
/// `-Dlockstep.engine.minutes=N` runs fresh seeds for that long.
@Timeout(value = 1, unit = TimeUnit.DAYS)
final class EngineFaultsIT {
    private static final Duration SOAK = Duration.ofMinutes(Long.getLong("lockstep.engine.minutes", 0));
    private static final int SEEDS = Integer.getInteger("lockstep.seeds", Effort.of(1, 2, 10));
    private static final long FIRST_SEED = Long.getLong(
            "lockstep.seed", SOAK.isZero() ? 1 : RandomGenerator.getDefault().nextLong(1_000_000_000));

    @TempDir
    private Path home;

    @Test
    void logStaysSafeDuringFaultsAndCommitsAfterThem() throws IOException, InterruptedException {
        long end = System.nanoTime() + SOAK.toNanos();
        Tally total = new Tally();
        long seed = FIRST_SEED;
        for (; seed < FIRST_SEED + SEEDS || System.nanoTime() - end < 0; seed++) {
            Path directory = home.resolve(Long.toString(seed));
            long begun = System.nanoTime();
            try (FaultRun run = new FaultRun(seed, directory)) {
                Tally tally = run.run();
                System.out.println("seed " + seed + ", "
                        + Duration.ofNanos(System.nanoTime() - begun).toSeconds() + " s: " + tally);
                total.add(tally);
            }
            FileUtils.deleteFully(directory);
        }
        System.out.println("seeds " + FIRST_SEED + " to " + (seed - 1) + ": " + total);

        // The test controls the disks through a log message of Ratis, which another version may not have.
        assertThat(total.of(Tally.Event.DELAYED_FLUSHES)).isPositive();
    }
}
