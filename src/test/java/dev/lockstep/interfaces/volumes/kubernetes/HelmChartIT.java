package dev.lockstep.interfaces.volumes.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.lockstep.it.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class HelmChartIT {
    private static final Path ROOT = Path.of("").toAbsolutePath();

    @TempDir
    private Path home;

    private String run(String script) throws IOException, InterruptedException {
        return Shell.in(home, "export KUBECONFIG=$PWD/none; cd '" + ROOT + "'; PATH=$PATH:target/helm/bin; " + script);
    }

    @BeforeEach
    void requireHelm() throws Exception {
        assumeTrue(!run("command -v helm || true").isBlank(), "helm is not installed");
    }

    @Test
    void chartPassesTheLinter() throws Exception {
        assertThat(run("helm lint --strict deploy/helm/lockstep")).contains("0 chart(s) failed");
    }

    @Test
    void checkedInManifestEqualsTheRenderedChart() throws Exception {
        assertThat(Files.readString(Path.of("deploy/kubernetes.yaml")).strip())
                .as("run: scripts/build/manifest.sh > deploy/kubernetes.yaml")
                .isEqualTo(run("scripts/build/manifest.sh").strip())
                .contains("provisioner: " + KubernetesDriver.NAME, "resourceNames: [" + ClusterSecret.NAME + "]")
                .containsOnlyOnce("privileged: true");
    }

    @Test
    void chartValuesOverrideTheDefaults() throws Exception {
        assertThat(run("scripts/build/manifest.sh --set image.repository=own/image,image.tag=7,image.pullPolicy=Never"
                        + " --set kubeletDirectory=/k0s/kubelet/,directory=/disk,settings.history-age=90d"))
                .contains("\"own/image:7\"", "path: /k0s/kubelet/pods", "path: /disk", "name: LOCKSTEP_HISTORY_AGE")
                .doesNotContain("/var/lib/", "\"lockstep:", "IfNotPresent");
    }

    @Test
    void largeNumbersInAValuesFileAreNotRenderedWithAnExponent() throws Exception {
        Path values = Files.writeString(
                home.resolve("values.yaml"), "settings: {history-bytes: 10000000000, history-count: 1000000, a: 1.5}");
        assertThat(run("scripts/build/manifest.sh --values '" + values + "'"))
                .contains("value: \"10000000000\"", "value: \"1000000\"", "value: \"1.5\"");
    }

    @Test
    void quotaAndGuardsCanBeSwitchedOff() throws Exception {
        assertThat(run("scripts/build/manifest.sh")).contains("kind: ResourceQuota", "kind: PodTemplate", "spc_t");
        assertThat(run("scripts/build/manifest.sh --set priorityClassName=own,drainGuard=false"))
                .doesNotContain("ResourceQuota", "kind: PodTemplate", "ValidatingAdmissionPolicy");
    }
}
