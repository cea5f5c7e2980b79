package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The process beside the node in each pod of the DaemonSet: the kubelet's socket, and one loop for each duty, so that
/// a silent API server or node holds up only the duties that need it. Claims and deleted nodes are the leader's duties.
public final class KubernetesDriver implements AutoCloseable {
    /// Of the CSI driver and of the provisioner.
    static final String NAME = "csi.lockstep.dev";

    /// The kubelet waits for two minutes, but shows a reason only when the call ends.
    private static final Duration MOUNT_PATIENCE = Duration.ofSeconds(20);

    private static final Duration OFTEN = Duration.ofSeconds(2);
    private static final Duration SELDOM = Duration.ofSeconds(15);
    private static final Logger log = LoggerFactory.getLogger(KubernetesDriver.class);

    private final Site site;
    private final Mounts uses;
    private final PodMounts mounts;
    private final KubeletSocket socket;
    private final Formation formation;
    private final RolloutGate gate;
    private final List<Periodic> loops;

    /// Why this machine is no member, or the [Formation] has failed. Written by the loop of that.
    private volatile Optional<String> outside = Optional.empty();
    /// Of the loop of the uses.
    private boolean hasAdopted;
    /// Of the loop of the readiness.
    private String readiness = "";

    /// Where the driver runs.
    ///
    /// @param node      the name of this machine in Kubernetes
    /// @param kubelet   the kubelet's root directory
    /// @param handed    directory of the files for the node's container
    /// @param run       a directory that outlasts the container, and not a reboot
    /// @param readiness the file for the probe, which ends with the container: `ready`, or the reason
    public record Site(String node, Path kubelet, Path handed, Path run, Path readiness) {}

    @FunctionalInterface
    private interface Chore {
        /// @return the pause before the next round
        Duration round() throws IOException, InterruptedException;
    }

    /// @param failed receives a defect of one of the loops
    public KubernetesDriver(
            Site site, String version, KubernetesApi api, Volumes volumes, PodNode node, Consumer<Throwable> failed)
            throws IOException {
        this.site = site;
        this.uses = new Mounts(volumes, site.run().resolve("uses"));
        BindMounts kernel = new BindMounts(Files.createDirectories(site.run().resolve("scratch")));
        this.mounts = new PodMounts(volumes, uses, kernel, MOUNT_PATIENCE);
        this.socket = new KubeletSocket(
                site.kubelet().resolve("plugins_registry/" + NAME + ".sock"), site.node(), version, mounts);
        this.formation = new Formation(api, node, site.node(), site.handed());
        this.gate = new RolloutGate(node, site.node());
        Provisioner provisioner = new Provisioner(api, volumes, node, InstantSource.system());
        DeletedNodes deleted = new DeletedNodes(api, node);
        this.loops = List.of(
                loop("formation", this::form, failed),
                loop("readiness", this::report, failed),
                loop("uses", this::reconcile, failed),
                loop("claims", () -> asLeader(node, provisioner::round, OFTEN), failed),
                loop("deleted-nodes", () -> asLeader(node, deleted::round, SELDOM), failed));
    }

    public void start() throws IOException {
        socket.start();
        loops.forEach(Periodic::start);
    }

    private Duration form() throws IOException, InterruptedException {
        try {
            outside = formation.round();
        } catch (IOException notNow) {
            outside = Optional.of(String.valueOf(notNow.getMessage()));
            throw notNow;
        }
        return outside.isPresent() ? OFTEN : SELDOM;
    }

    private Duration report() throws IOException, InterruptedException {
        String line = gate.obstacle().map(outside::orElse).or(socket::obstacle).orElse("ready");
        if (!line.equals(readiness)) {
            Path staged = Files.writeString(Path.of(site.readiness() + ".new"), line + "\n");
            Files.move(staged, site.readiness(), StandardCopyOption.ATOMIC_MOVE);
            log.atInfo().addKeyValue("now", line).log("the readiness has changed");
            readiness = line;
        }
        return OFTEN;
    }

    /// Mounts are adopted first, because reconciling deletes the recorded uses that are not held here.
    private Duration reconcile() throws IOException, InterruptedException {
        mounts.releaseUnmounted();
        if (!hasAdopted) {
            mounts.adoptMounted(site.kubelet().resolve("pods").toRealPath());
            hasAdopted = true;
        }
        uses.reconcile();
        return OFTEN;
    }

    @FunctionalInterface
    private interface Office {
        void round() throws IOException, InterruptedException;
    }

    private static Duration asLeader(PodNode node, Office office, Duration pause)
            throws IOException, InterruptedException {
        if (node.isLeader()) {
            office.round();
        }
        return pause;
    }

    /// Retries after a failure, and logs it once.
    private static Periodic loop(String name, Chore chore, Consumer<Throwable> failed) {
        AtomicReference<String> logged = new AtomicReference<>("");
        Periodic.Round round = () -> {
            try {
                Duration pause = chore.round();
                logged.set("");
                return Optional.of(pause);
            } catch (PodNode.NotRunning reportedAsReadiness) {
                return Optional.of(OFTEN);
            } catch (IOException notNow) {
                String cause = String.valueOf(notNow.getMessage());
                if (!cause.equals(logged.getAndSet(cause))) {
                    log.atWarn()
                            .addKeyValue("duty", name)
                            .addKeyValue("cause", cause)
                            .log("a duty has failed, and is retried");
                }
                return Optional.of(OFTEN);
            }
        };
        return Periodic.paced(name, round, failed);
    }

    @Override
    public void close() {
        socket.close();
        loops.forEach(Periodic::close);
    }
}
