package dev.lockstep.acceptance;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// Tests that the Debian package works at all. `PackageIT` tests it in detail before a release.
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
final class InstallIT {
    @Test
    void installedPackageReplicatesAFile() throws Exception {
        Scripts.assumeRoot();
        assumeTrue(Files.exists(Scripts.ROOT.resolve("target/debian/.complete")), ".ci/install makes the Debian");
        Scripts.run("install.sh");
    }
}
