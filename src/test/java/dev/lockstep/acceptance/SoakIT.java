package dev.lockstep.acceptance;

import dev.lockstep.effort.BeforeRelease;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Runs the first minute of the soak test, which injects faults into real servers.
@BeforeRelease
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class SoakIT {
    @Test
    void injectedFaultsLoseNoChangesConfirmedByTheSyncCommand() throws Exception {
        Scripts.assumeRoot();
        Scripts.run("soak.py", "--seed", "1", "--minutes", "1");
    }
}
