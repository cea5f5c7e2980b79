package dev.lockstep.interfaces.volumes.kubernetes;

import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.state.PodFiles;
import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.VolumeName;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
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

/// The sidecar process that runs next to the node in each pod of the DaemonSet. The driver serves the kubelet's
/// socket, and runs a separate loop for each background task. If the API server or the node does not respond, the
/// tasks that do not depend on it keep running. Only the driver on the leader provisions claims, prepares
/// drains and removes deleted nodes.
public final class KubernetesDriver implements AutoCloseable {
    /// The name of the CSI driver and of the provisioner.
    static final String NAME = "csi.lockstep.dev";

    /// The timeout of a mount call. The kubelet would allow two minutes, but users see the reason for a delay
    /// only after the call has returned, so this timeout is shorter.
    private static final Duration MOUNT_PATIENCE = Duration.ofSeconds(20);

    private static final Duration OFTEN = Duration.ofSeconds(2);
    private static final Duration DRAIN_ROUND = Duration.ofSeconds(3);
    private static final Duration SELDOM = Duration.ofSeconds(15);
    private static final Logger log = LoggerFactory.getLogger(KubernetesDriver.class);

    private final Site site;
    private final PodNode node;
    private final Mounts uses;
    private final PodMounts mounts;
    private final KubeletSocket socket;
    private final Formation formation;
    private final RolloutGate gate;
    private final List<Periodic> loops;

    /// The reason why this machine is not a member, or why the [Formation] failed. Only the formation loop writes
    /// this field.
    private volatile Optional<String> outside = Optional.empty();
    /// Whether the mounts that existed at startup have been added to the local list of mounts. Only the loop that
    /// calls [#reconcile] accesses this field.
    private boolean hasAdopted;
    /// The line that was last written to the readiness file. Only the readiness loop accesses this field.
    private String readiness = "";

    /// The machine and the directories that the driver uses.
    ///
    /// @param node the name of this machine in Kubernetes
    /// @param kubelet the kubelet's root directory
    /// @param folder the replicated folder
    /// @param handed the files that the node's container reads
    /// @param run a directory that survives a restart of the container, but not a reboot
    /// @param readiness the file that the readiness probe reads, which is deleted with the container; it contains
    ///     `ready` or the reason why the pod is not ready
    public record Site(String node, Path kubelet, Path folder, PodFiles handed, Path run, Path readiness) {}

    /// @param failed receives an unexpected exception from one of the loops
    public KubernetesDriver(
            Site site, String version, KubernetesApi api, Volumes volumes, PodNode node, Consumer<Throwable> failed)
            throws IOException {
        this.site = site;
        this.node = node;
        this.uses = new Mounts(volumes, site.run().resolve("uses"));
        BindMounts kernel = new BindMounts(Files.createDirectories(site.run().resolve("scratch")));
        this.mounts = new PodMounts(volumes, uses, kernel, MOUNT_PATIENCE);
        this.socket = new KubeletSocket(
                site.kubelet().resolve("plugins_registry/" + NAME + ".sock"),
                site.node(),
                version,
                mounts,
                new LastWrites(api, node, site.node()));
        this.formation = new Formation(api, node, site.node(), site.handed());
        this.gate = new RolloutGate(node, site.node());
        Provisioner provisioner = new Provisioner(api, volumes, node, InstantSource.system());
        DeletedNodes deleted = new DeletedNodes(api, node);
        Drains drains = new Drains(api, node, InstantSource.system());
        this.loops = List.of(
                loop("formation", this::form, failed),
                loop("readiness", this::report, failed),
                loop("uses", this::reconcile, failed),
                loop("claims", () -> asLeader(node, provisioner::round, OFTEN), failed),
                loop("drains", () -> prepare(drains), failed),
                loop("deleted-nodes", () -> asLeader(node, deleted::round, SELDOM), failed));
    }

    public void start() throws IOException {
        socket.start();
        loops.forEach(Periodic::start);
    }

    private Duration form() throws IOException, InterruptedException {
        try {
            // If applications still use the volumes of another directory, this machine is a member whose disk is
            // missing or has moved. Joining with an empty directory would evict that member.
            Optional<String> inUse = node.hasBeenMember() ? Optional.empty() : mounts.staleMount(site.folder());
            outside = inUse.isPresent() ? inUse : formation.round();
        } catch (IOException notNow) {
            outside = Optional.of(String.valueOf(notNow.getMessage()));
            throw notNow;
        }
        return outside.isPresent() ? OFTEN : SELDOM;
    }

    private Duration report() throws IOException, InterruptedException {
        Optional<String> staleMount = mounts.staleMount(site.folder());
        Optional<String> obstacle = gate.obstacle().map(outside::orElse);
        String line = staleMount.or(() -> obstacle).or(socket::obstacle).orElse("ready");
        if (!line.equals(readiness)) {
            Path staged = Files.writeString(Path.of(site.readiness() + ".new"), line + "\n");
            Files.move(staged, site.readiness(), StandardCopyOption.ATOMIC_MOVE);
            log.atInfo().addKeyValue("now", line).log("the readiness of the pod changed");
            readiness = line;
        }
        // These copies are for `lockstep status`. They come last, because their disk may be full.
        if (staleMount.isPresent()) {
            site.handed().write(PodFiles.STALE_MOUNT, staleMount.get());
        } else {
            site.handed().delete(PodFiles.STALE_MOUNT);
        }
        site.handed().write(PodFiles.READINESS, line + "\n");
        return OFTEN;
    }

    /// Makes the replicated volume records match the mounts in the kernel. The first call also adds the kernel's
    /// existing mounts to this machine's local list of mounts. Otherwise `uses.reconcile()` would remove these
    /// mounts from the volume records.
    private Duration reconcile() throws IOException, InterruptedException {
        mounts.releaseUnmounted();
        if (!hasAdopted) {
            mounts.adoptMounted(site.kubelet().resolve("pods").toRealPath());
            hasAdopted = true;
        }
        uses.reconcile();
        // Version 1.0.0 left this directory open to all users of the machine.
        Path volumes = site.folder().resolve(VolumeName.TOP);
        if (Files.isDirectory(volumes, LinkOption.NOFOLLOW_LINKS)) {
            TopDirectory.makePrivate(volumes);
        }
        return OFTEN;
    }

    private Duration prepare(Drains drains) throws IOException, InterruptedException {
        boolean isLeader = false;
        try {
            isLeader = node.isLeader();
        } finally {
            if (!isLeader) {
                drains.forget();
            }
        }
        if (isLeader) {
            drains.round();
        }
        return DRAIN_ROUND;
    }

    @FunctionalInterface
    private interface LeaderTask {
        void round() throws IOException, InterruptedException;
    }

    private static Duration asLeader(PodNode node, LeaderTask leaderTask, Duration pause)
            throws IOException, InterruptedException {
        if (node.isLeader()) {
            leaderTask.round();
        }
        return pause;
    }

    /// Creates a loop that retries after a failure. A failure that repeats is logged only once.
    ///
    /// @param chore runs one round and returns the pause before the next
    private static Periodic loop(
            String name, Polling.Attempt<Duration, IOException> chore, Consumer<Throwable> failed) {
        AtomicReference<String> logged = new AtomicReference<>("");
        Periodic.Round round = () -> {
            try {
                Duration pause = chore.run();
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
                            .log("a background task failed and will be retried");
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
