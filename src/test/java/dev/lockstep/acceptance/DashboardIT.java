package dev.lockstep.acceptance;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests the dashboard in Chromium.
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class DashboardIT {
    @Test
    void everyScreenAndTaskWorksInTheBrowser() throws Exception {
        Scripts.assumeInstalled("chromium", "node", "openssl", "nginx", "curl");
        assumeTrue(
                Files.isDirectory(Scripts.ROOT.resolve("src/test/browser/node_modules")),
                ".ci/install installs the libraries");
        Scripts.run("dashboard.sh");
    }
}
