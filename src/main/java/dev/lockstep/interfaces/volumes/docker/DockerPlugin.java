package dev.lockstep.interfaces.volumes.docker;

import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.interfaces.volumes.Mounts;
import dev.lockstep.interfaces.volumes.NodeApi;
import dev.lockstep.interfaces.volumes.Volumes;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.unixdomain.server.UnixDomainServerConnector;
import org.eclipse.jetty.util.thread.QueuedThreadPool;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// The Docker volume plug-in of one machine. It serves the socket for the Docker engine, and runs the loops that
/// keep the volume records consistent with the running containers. The plug-in can start while the node is down,
/// and running containers do not depend on the plug-in.
public final class DockerPlugin implements AutoCloseable {
    private static final int THREADS_MAX = 8;
    /// The idle timeout of a connection. The timeout is longer than the slowest call from the Docker engine.
    private static final Duration IDLE_MAX = Duration.ofMinutes(3);

    private static final Duration ROUND = Duration.ofMillis(250);
    /// While no change is expected, each background loop does its work only once in this number of iterations.
    private static final int IDLE_ROUNDS = 20;

    private static final Logger log = LoggerFactory.getLogger(DockerPlugin.class);

    private final NodeApi node;
    private final Mounts mounts;
    private final ContainerUses uses;
    private final Server server;
    private final List<Periodic> loops;
    private volatile Optional<Path> folder;

    /// Counts the iterations of the loop that compares the running containers with the recorded mounts. Only that
    /// loop accesses this field.
    private long comparisons;
    /// Counts the iterations of the loop that updates the volume records. Only that loop accesses this field and
    /// `isNodeSilent`.
    private long reconciliations;

    private boolean isNodeSilent;

    /// @param local a directory that survives a restart of the process, but not a reboot
    /// @param folder the path of the folder from the configuration, which is used until the node responds
    /// @param failed receives an unexpected exception from one of the loops
    public DockerPlugin(NodeApi node, Path local, Optional<Path> folder, Consumer<Throwable> failed) {
        this(node, local, folder, RunningContainers.ofMachine(), VolumeDriver.MOUNT_PATIENCE, failed);
    }

    DockerPlugin(
            NodeApi node,
            Path local,
            Optional<Path> folder,
            RunningContainers containers,
            Duration patience,
            Consumer<Throwable> failed) {
        this.node = node;
        this.folder = folder;
        Volumes volumes = new Volumes(node);
        this.mounts = new Mounts(volumes, local);
        this.uses = new ContainerUses(mounts, containers, () -> this.folder);
        QueuedThreadPool threads = new QueuedThreadPool(THREADS_MAX, 2);
        threads.setName("engine");
        threads.setDaemon(true);
        threads.setVirtualThreadsExecutor(Executors.newVirtualThreadPerTaskExecutor());
        this.server = new Server(threads);
        server.setHandler(new EngineCalls(new VolumeDriver(volumes, mounts, uses, () -> this.folder, patience)));
        this.loops = List.of(
                Periodic.every("containers", ROUND, this::compare, failed),
                Periodic.every("volume-records", ROUND, this::reconcile, failed));
    }

    /// Listens on the Unix socket. Only the user that runs this process may connect. Replaces a stale socket that
    /// a killed plug-in left behind.
    public void start(Path socket) throws IOException {
        var _ = mounts.held();
        free(socket);
        UnixDomainServerConnector connector = new UnixDomainServerConnector(server, 0, 1, new EngineConnections());
        connector.setUnixDomainPath(socket);
        connector.setIdleTimeout(IDLE_MAX.toMillis());
        server.addConnector(connector);
        try {
            server.start();
        } catch (Exception refused) {
            throw new IOException("cannot listen on " + socket + ": " + refused.getMessage(), refused);
        }
        Files.setPosixFilePermissions(socket, PosixFilePermissions.fromString("rw-------"));
        loops.forEach(Periodic::start);
    }

    private static void free(Path socket) throws IOException {
        Files.createDirectories(
                socket.toAbsolutePath().resolveSibling(""),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        if (!Files.exists(socket, LinkOption.NOFOLLOW_LINKS)) {
            return;
        }
        if (!Files.readAttributes(socket, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS)
                .isOther()) {
            throw new IOException(socket + " is not a socket: move the file away, or specify another path");
        }
        if (isInUse(socket)) {
            throw new IOException("another plug-in is listening on " + socket + " already");
        }
        Files.delete(socket);
    }

    private static boolean isInUse(Path socket) {
        try (SocketChannel probe = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            return probe.isConnected();
        } catch (IOException refused) {
            return false;
        }
    }

    private void compare() {
        boolean isDue = comparisons++ % IDLE_ROUNDS == 0;
        try {
            if (isDue || uses.isContainerExpected()) {
                uses.compare();
            }
        } catch (IOException failed) {
            if (isDue) {
                log.atWarn()
                        .addKeyValue("reason", failed.toString())
                        .log("could not determine which volumes the running containers use");
            }
        }
    }

    private void reconcile() {
        boolean isDue = reconciliations++ % IDLE_ROUNDS == 0;
        try {
            if (uses.takeChange() || isDue || isNodeSilent) {
                folder = Optional.of(node.folder());
                mounts.reconcile();
                isNodeSilent = false;
            }
        } catch (IOException silent) {
            if (!isNodeSilent && !Thread.currentThread().isInterrupted()) {
                log.atWarn()
                        .addKeyValue("reason", silent.getMessage())
                        .log("could not record in the cluster which volumes this machine uses; retrying");
            }
            isNodeSilent = true;
        }
    }

    @Override
    public void close() throws IOException {
        loops.forEach(Periodic::close);
        try {
            server.stop();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } catch (Exception failure) {
            throw new IOException("cannot stop the plug-in: " + failure.getMessage(), failure);
        }
    }
}
