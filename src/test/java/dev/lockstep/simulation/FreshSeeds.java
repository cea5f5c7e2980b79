package dev.lockstep.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Runs new random seeds for the number of minutes in `-Dlockstep.soak.minutes`. Only `./test --soak` includes
/// this test, because it can find bugs that are unrelated to the change being tested.
@Timeout(value = 7, unit = TimeUnit.DAYS)
final class FreshSeeds {
    private static final long SEEDS_AT_ONCE = 500;

    @Test
    void simulationFindsNoViolationsWithNewRandomSeeds() throws IOException, InterruptedException {
        Soak.silence();
        long first = new SecureRandom().nextLong(1L << 48);
        long endNanos = System.nanoTime()
                + Duration.ofMinutes(Long.getLong("lockstep.soak.minutes", 60)).toNanos();
        List<String> violations = new ArrayList<>();
        for (long seed = first; System.nanoTime() < endNanos; seed += SEEDS_AT_ONCE) {
            violations.addAll(Soak.run(seed, SEEDS_AT_ONCE, Soak::withAnyOptionsOrUpgrade));
            violations.addAll(Soak.run(seed, SEEDS_AT_ONCE / 10, DatabaseOracle::script));
            violations.addAll(Soak.run(seed, SEEDS_AT_ONCE / 10, DatabaseChores::script));
        }
        assertThat(violations).isEmpty();
    }
}
