package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.KeyRenewal;
import dev.lockstep.disk.state.ExpectedMounts;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.api.ApiServer;
import dev.lockstep.interfaces.api.FolderRegistry;
import dev.lockstep.interfaces.api.HttpsConfig;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.config.ExitReason;
import dev.lockstep.interfaces.cli.config.FolderSwitch;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.heap.HeapSizing;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogAppender;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Runs one node in this process until it is stopped.
public final class NodeRun {
    /// The time limit for stopping the node. After this time, the process exits without recording a clean
    /// shutdown. If the machine then reboots, the node assumes that the power has failed. The limit is long
    /// because the node flushes all written data to disk, but it is below systemd's limit of 90 s.
    private static final long STOP_SECONDS = 80;

    private final NodeConfig config;
    private final @Nullable HttpsConfig https;
    private final boolean isFirst;
    private final FolderRegistry board;
    private final BooleanSupplier started;

    /// A task that runs while the node is running, for example to print the node's progress.
    @FunctionalInterface
    interface Companion {
        void accompany(ApiClient node) throws IOException, InterruptedException;
    }

    /// @param https the settings for API access from other machines; null if the API is only available locally
    /// @param isFirst whether this node serves the first folder of this process
    /// @param started returns true when all nodes of the process have started. It is called only after this node
    ///     has started (see [ServiceReport]).
    NodeRun(
            NodeConfig config,
            @Nullable HttpsConfig https,
            boolean isFirst,
            FolderRegistry board,
            BooleanSupplier started) {
        this.config = config;
        this.https = https;
        this.isFirst = isFirst;
        this.board = board;
        this.started = started;
    }

    /// Starts a configured node. If this machine's systemd service uses the same configuration, the service runs
    /// the node. Otherwise, the node runs in this process.
    static void asInstalled(NodeOptions options, NodeConfig config, Companion companion)
            throws StartRefused, IOException, InvalidConfiguration, InterruptedException {
        ExpectedMounts.beside(options.file()).remember(config.home());
        FolderSwitch wanted = new FolderSwitch(options.file());
        wanted.release();
        if (InstalledService.runs(options.file())) {
            InstalledService.start(config, () -> ApiClient.at(config.http()).answers());
            String role = JoinTerms.read(config.state()).isWitness() ? "a witness" : "folder " + config.folder();
            LogFormat.tell(
                    config.node() + " runs as a service: " + role + ", listening for peers on " + config.address());
            companion.accompany(ApiClient.at(config.http()));
        } else {
            try (Periodic watch = wanted.interrupting(Thread.currentThread(), cause -> fail(config, cause))) {
                watch.start();
                inForeground(options.following(config), options.https(), companion);
            }
        }
    }

    static void inForeground(NodeConfig config, @Nullable HttpsConfig https, Companion companion)
            throws StartRefused, IOException, InterruptedException {
        new NodeRun(config, https, true, FolderRegistry.ofOne(), () -> true)
                .untilStopped(cause -> fail(config, cause), companion);
    }

    /// @param failed receives the cause if the node cannot continue
    void untilStopped(Consumer<Throwable> failed, Companion companion)
            throws StartRefused, IOException, InterruptedException {
        Thread running = Thread.currentThread();
        Companion beside = companion;
        LogAppender.nameFolder(config.folder());
        while (true) {
            AtomicBoolean isRenewed = new AtomicBoolean();
            Consumer<Throwable> ended = cause -> {
                // During a key renewal, the node is deliberately removed from the cluster, and then has to
                // restart. Several components may report that removal, even after the restart. Only the first
                // report triggers the restart.
                if (!(isRenewed.get() && Node.isRemoval(cause)) && !isRenewal(cause)) {
                    failed.accept(cause);
                } else if (!isRenewed.getAndSet(true)) {
                    running.interrupt();
                }
            };
            try {
                runOnce(ended, beside);
            } catch (InterruptedException | IOException stopped) {
                if (!isRenewed.get() || isEnding()) {
                    throw stopped;
                }
            }
            boolean _ = Thread.interrupted();
            LogFormat.tell(config.node() + " is restarting with its new key");
            beside = _ -> {};
        }
    }

    private boolean isRenewal(Throwable cause) {
        try {
            return Node.isRemoval(cause) && KeyRenewal.recordRemoval(config.state());
        } catch (IOException unwritable) {
            return false;
        }
    }

    /// Returns whether the JVM is shutting down.
    private static boolean isEnding() {
        return !forget(Thread.ofPlatform().unstarted(() -> {}));
    }

    private void runOnce(Consumer<Throwable> failed, Companion companion)
            throws StartRefused, IOException, InterruptedException {
        CountDownLatch stopped = new CountDownLatch(1);
        Thread running = Thread.currentThread();
        // Register the shutdown hook before starting the node, because the start may block while the node waits
        // for its peers to create a cluster.
        Thread hook = new Thread(() -> {
            running.interrupt();
            awaitQuietly(stopped);
        });
        Runtime.getRuntime().addShutdownHook(hook);
        ExitReason.remove(config.state());
        try (Periodic _ = HeapSizing.start(failed);
                Node node = Node.start(config, board::count, LogFormat::tell, failed);
                var _ = HeapSizing.beforeShrinking(node::dropCaches);
                ApiServer api = ApiServer.start(config.http(), https, node, isFirst, board)) {
            node.announceApi(api.address());

            LogFormat.tell(config.node() + " runs: folder " + config.folder() + ", state " + config.state()
                    + ", listening for peers on " + node.address() + ", API on http://" + api.address());
            if (!config.hasKeys()) {
                LogFormat.tell("this node accepts only local connections, and only peers of its own user or root."
                        + " The API needs no credential");
            }
            companion.accompany(ApiClient.at(api.address()));
            new ServiceReport(node, board, started).untilInterrupted();
        } catch (StartRefused | IOException refused) {
            ExitReason.keep(config.state(), refused);
            throw refused;
        } catch (InterruptedException interrupted) {
            ExitReason.remove(config.state());
            log().info(isEnding() ? "the node has stopped" : "the node has stopped replicating this folder");
            throw interrupted;
        } finally {
            board.remove(config.folder().toString());
            stopped.countDown();
            forget(hook);
        }
    }

    /// Removes a shutdown hook. Returns false if the JVM is already shutting down.
    private static boolean forget(Thread hook) {
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
            return true;
        } catch (IllegalStateException ending) {
            return false;
        }
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await(STOP_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /// Prints one error line and halts the process immediately, because the node can no longer guarantee the
    /// safety of its data. The method is synchronized, so a second failing thread blocks until the process has
    /// exited.
    public static synchronized void fail(NodeConfig config, Throwable cause) {
        ExitReason.keep(config.state(), cause);
        String why = cause instanceof IOException ? cause.getMessage() : ExitReason.keepDefect(config.state(), cause);
        log().error("the node exits after a failure");
        Runtime.getRuntime().halt(ended(cause, "the node cannot continue: " + why));
    }

    /// Prints why the node is not running. If systemd will not restart the node, also prints how to start it.
    ///
    /// @return the exit status
    static int ended(Throwable cause, String line) {
        LogFormat.tell(line);
        int code = ExitCode.of(cause);
        if (code == ExitCode.NEEDS_OPERATOR && InstalledService.isThisProcess()) {
            LogFormat.tell(InstalledService.ENDED + "; after fixing the problem, run: " + InstalledService.START);
        }
        return code;
    }

    /// The logger is not a constant, because this class may be loaded before [LogFormat#choose] is called.
    private static Logger log() {
        return LoggerFactory.getLogger(NodeRun.class);
    }
}
