package dev.lockstep.acceptance;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.effort.BeforeRelease;
import dev.lockstep.it.Shell;
import java.nio.file.Files;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/// Starts with a checkout that has never been built, builds the packages, and installs them on servers.
@BeforeRelease
@Timeout(value = Scripts.MINUTES_MAX, unit = TimeUnit.MINUTES)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class) // later tests use what earlier tests have built
final class PackageIT {
    /// The copy of the checkout is kept after the class has finished, so that a single test can be repeated.
    private static final String CHECKOUT =
            Scripts.ROOT.resolve("target/packaged").toString();

    @Test
    @Order(1)
    void demoStartsEvenIfBuildingTheAotCacheFails() throws Exception {
        Shell.in(Scripts.ROOT, "rm -rf target/packaged");
        Scripts.run("first_start.sh", CHECKOUT);
    }

    @Test
    @Order(2)
    void packagesAreInstalledUpgradedAndPurged() throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled("rpmbuild", "openssl", "curl");
        assumeTrue(Files.exists(Scripts.ROOT.resolve("target/debian/.complete")), ".ci/install makes the Debian");
        Scripts.run("package.sh", CHECKOUT);
    }

    @Test
    @Order(3)
    void ansibleAndCloudInitSetUpServers() throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled("ansible-playbook", "ansible-lint", "ssh");
        assumeTrue(
                Files.exists(Scripts.ROOT.resolve("target/debian-managed/.complete")),
                ".ci/install --release makes that Debian");
        Scripts.run("automation.sh", CHECKOUT);
    }

    @Test
    @Order(4)
    void containerImageRunsInDocker() throws Exception {
        Scripts.assumeRoot();
        assumeTrue(
                Files.exists(Scripts.ROOT.resolve("target/docker/.complete")), ".ci/install --release unpacks Docker");
        Scripts.run("docker.sh", CHECKOUT);
    }

    @Test
    @Order(5)
    void aptAndDnfInstallFromSignedRepositories() throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled("gpg", "gpg-agent", "rpmsign", "apt-ftparchive", "createrepo_c", "dnf");
        assumeTrue(Files.exists(Scripts.ROOT.resolve("target/debian/.complete")), ".ci/install makes the Debian");
        Scripts.run("repositories.sh", CHECKOUT);
    }

    @Test
    @Order(6)
    void imageAndChartArePushedToRegistry() throws Exception {
        Scripts.assumeRoot();
        assumeTrue(
                Files.exists(Scripts.ROOT.resolve("target/docker/.complete")), ".ci/install --release unpacks Docker");
        Scripts.run("push.sh");
    }

    @Test
    @Order(7)
    void packageRunsOnAnOlderProcessor() throws Exception {
        Scripts.assumeRoot();
        Scripts.assumeInstalled("qemu-x86_64", "curl");
        Scripts.run("older_processor.sh", CHECKOUT);
    }
}
