package dev.lockstep.acceptance;

import dev.lockstep.effort.BeforeRelease;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests the failure scenarios that `docs/two-servers.md` describes.
@BeforeRelease
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class TwoServersIT {
    @Test
    void twoServersWithAWitnessSurviveFailuresWithoutDataLoss() throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled("haproxy", "nginx", "curl");
        Scripts.run("two_servers.py");
    }
}
