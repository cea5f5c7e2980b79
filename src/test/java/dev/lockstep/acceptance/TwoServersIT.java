package dev.lockstep.acceptance;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// The failures of `docs/two-servers.md`.
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class TwoServersIT {
    @Test
    void twoServersAndAWitnessLoseNothing() throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled("haproxy", "nginx", "curl");
        Scripts.run("two_servers.py");
    }
}
