package dev.lockstep.interfaces.cli.volumes;

import dev.lockstep.base.model.Build;
import dev.lockstep.disk.state.PodFiles;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.volumes.Volumes;
import dev.lockstep.interfaces.volumes.kubernetes.KubernetesApi;
import dev.lockstep.interfaces.volumes.kubernetes.KubernetesDriver;
import dev.lockstep.interfaces.volumes.kubernetes.PodNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Runs the Kubernetes volume driver. The fixed paths below must match the Helm chart and `container.sh`.
@Command(
        name = "kubernetes",
        description = "Run the Kubernetes volume driver. The driver sets up the Lockstep cluster, creates volumes for"
                + " PersistentVolumeClaims, and mounts them for the kubelet. The Helm chart runs this command"
                + " alongside each node.")
final class KubernetesVolumesCommand implements Callable<Integer> {
    private static final Path FOLDER = Path.of("/srv/shared");
    private static final Path PRIVATE = Path.of("/srv/.lockstep");
    private static final Path STATE = PRIVATE.resolve(FOLDER.getFileName());
    private static final Path RUN = Path.of("/run/lockstep-kubernetes");
    private static final Path READINESS = Path.of("/tmp/lockstep-readiness");

    @Option(names = "--node", required = true, paramLabel = "NAME", description = "Name of this machine in Kubernetes.")
    private String name = "";

    @Option(
            names = "--kubelet",
            paramLabel = "DIR",
            description = "Root directory of the kubelet (default: ${DEFAULT-VALUE}).")
    private Path kubelet = Path.of("/var/lib/kubelet");

    @Override
    public Integer call() throws InterruptedException {
        return ApiOptions.guarded(this::serve);
    }

    /// Connects to the node in this pod. A connection error is wrapped to hide its advice (such as "run
    /// `lockstep init`"), because that advice is wrong in a pod.
    private static ApiClient connect() throws PodNode.NotRunning {
        try {
            return ApiClient.connect(null, null, PRIVATE.resolve("lockstep.toml"));
        } catch (IOException silent) {
            throw new PodNode.NotRunning(silent);
        }
    }

    private int serve() throws IOException, InterruptedException {
        ApiClient.Connection node = KubernetesVolumesCommand::connect;
        BlockingQueue<Throwable> defects = new ArrayBlockingQueue<>(1);
        try (KubernetesApi api = KubernetesApi.ofPod(System.getenv());
                KubernetesDriver driver = new KubernetesDriver(
                        new KubernetesDriver.Site(name, kubelet, FOLDER, PodFiles.beside(STATE), RUN, READINESS),
                        Build.TEXT,
                        api,
                        new Volumes(new VolumeNode(node)),
                        new KubernetesNode(node, FOLDER, STATE),
                        defects::offer)) {
            Runtime.getRuntime().addShutdownHook(new Thread(driver::close));
            driver.start();
            throw new IllegalStateException("a background loop of the driver failed", defects.take());
        }
    }
}
