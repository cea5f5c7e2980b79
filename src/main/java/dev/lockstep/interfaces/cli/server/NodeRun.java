package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Periodic;
import dev.lockstep.cluster.members.JoinTerms;
import dev.lockstep.cluster.members.KeyRenewal;
import dev.lockstep.disk.state.ExpectedMounts;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.api.ApiServer;
import dev.lockstep.interfaces.api.FolderBoard;
import dev.lockstep.interfaces.api.HttpsConfig;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.config.FolderSwitch;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.LastWords;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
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

/// Runs one node in this process until it is stopped.
public final class NodeRun {
    /// Time limit for stopping. After that, the process ends without a clean record of the run, and the next boot
    /// counts as a power loss. The last sync waits for all that programs have written, and systemd waits for 90 s.
    private static final long STOP_SECONDS = 80;

    private NodeRun() {}

    /// Runs beside the node, for example to print its progress.
    @FunctionalInterface
    interface Companion {
        void accompany(ApiClient node) throws IOException, InterruptedException;
    }

    /// Runs a configured node by this machine's service if that uses the same configuration, else in this process.
    static void asInstalled(NodeOptions options, NodeConfig config, Companion companion)
            throws StartRefused, IOException, InvalidConfiguration, InterruptedException {
        ExpectedMounts.beside(options.file()).remember(config.home());
        FolderSwitch wanted = new FolderSwitch(options.file());
        wanted.release();
        if (InstalledService.runs(options.file())) {
            InstalledService.start(config, () -> ApiClient.at(config.http()).answers());
            String role = JoinTerms.read(config.state()).isWitness() ? "a witness" : "folder " + config.folder();
            LogFormat.tell(config.node() + " runs as a service: " + role + ", peers on " + config.address());
            companion.accompany(ApiClient.at(config.http()));
        } else {
            try (Periodic watch = wanted.interrupting(Thread.currentThread(), cause -> fail(config, cause))) {
                watch.start();
                inForeground(options.following(config), options.https(), companion);
            }
        }
    }

    /// @param https for other machines, null if they may not use the API
    static void inForeground(NodeConfig config, @Nullable HttpsConfig https, Companion companion)
            throws StartRefused, IOException, InterruptedException {
        untilStopped(config, https, true, FolderBoard.ofOne(), () -> true, cause -> fail(config, cause), companion);
    }

    /// @param isFirst whether it is the node of the first folder of this process
    /// @param started see [ServiceReport]
    /// @param failed  receives the cause when the node cannot go on
    static void untilStopped(
            NodeConfig config,
            @Nullable HttpsConfig https,
            boolean isFirst,
            FolderBoard board,
            BooleanSupplier started,
            Consumer<Throwable> failed,
            Companion companion)
            throws StartRefused, IOException, InterruptedException {
        Thread running = Thread.currentThread();
        Companion beside = companion;
        while (true) {
            AtomicBoolean isRenewed = new AtomicBoolean();
            Consumer<Throwable> ended = cause -> {
                // Several parts may notice the removal, some only when the next run has begun.
                if (!(isRenewed.get() && Node.isRemoval(cause)) && !isRenewal(config, cause)) {
                    failed.accept(cause);
                } else if (!isRenewed.getAndSet(true)) {
                    running.interrupt();
                }
            };
            try {
                runOnce(config, https, isFirst, board, started, ended, beside);
            } catch (InterruptedException | IOException stopped) {
                if (!isRenewed.get() || isEnding()) {
                    throw stopped;
                }
            }
            boolean _ = Thread.interrupted();
            LogFormat.tell(config.node() + " starts again with its new key");
            beside = _ -> {};
        }
    }

    private static boolean isRenewal(NodeConfig config, Throwable cause) {
        try {
            return Node.isRemoval(cause) && KeyRenewal.recordRemoval(config.state());
        } catch (IOException unwritable) {
            return false;
        }
    }

    /// Whether the process is shutting down.
    private static boolean isEnding() {
        return !forget(Thread.ofPlatform().unstarted(() -> {}));
    }

    private static void runOnce(
            NodeConfig config,
            @Nullable HttpsConfig https,
            boolean isFirst,
            FolderBoard board,
            BooleanSupplier started,
            Consumer<Throwable> failed,
            Companion companion)
            throws StartRefused, IOException, InterruptedException {
        CountDownLatch stopped = new CountDownLatch(1);
        Thread running = Thread.currentThread();
        // The node may still be waiting for its peers to found a cluster.
        Thread hook = new Thread(() -> {
            running.interrupt();
            awaitQuietly(stopped);
        });
        Runtime.getRuntime().addShutdownHook(hook);
        LastWords.remove(config.state());
        try (Node node = Node.start(config, LogFormat::tell, failed);
                ApiServer api = ApiServer.start(config.http(), https, node, isFirst, board);
                Periodic resting =
                        Periodic.every("resting-heap", RestingHeap.EVERY, new RestingHeap()::check, failed)) {
            if (isFirst) {
                resting.start();
            }
            node.announceApi(api.address());
            LogFormat.tell(config.node() + " runs: folder " + config.folder() + ", state " + config.state()
                    + ", peers on " + node.address() + ", API on http://" + api.address());
            if (!config.hasKeys()) {
                LogFormat.tell(
                        "bound to this machine alone: nodes do not prove who they are, and the API needs no credential");
            }

            companion.accompany(ApiClient.at(api.address()));
            new ServiceReport(node, board, started).untilInterrupted();
        } catch (StartRefused | IOException refused) {
            LastWords.keep(config.state(), refused);
            throw refused;
        } catch (InterruptedException interrupted) {
            LastWords.remove(config.state());
            throw interrupted;
        } finally {
            board.remove(config.folder().toString());
            stopped.countDown();
            forget(hook);
        }
    }

    /// @return false if the hooks are running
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

    /// The node can no longer guarantee its data, so the process ends at once, with one line: a second
    /// thread that fails meanwhile waits here for that.
    public static synchronized void fail(NodeConfig config, Throwable cause) {
        LastWords.keep(config.state(), cause);
        String why = cause instanceof IOException ? cause.getMessage() : LastWords.keepDefect(config.state(), cause);
        Runtime.getRuntime().halt(ended(cause, "the node cannot go on: " + why));
    }

    /// Prints why the node is not running, and how to start it if nothing restarts it.
    ///
    /// @return the exit status
    static int ended(Throwable cause, String line) {
        LogFormat.tell(line);
        int code = ExitCode.of(cause);
        if (code == ExitCode.NEEDS_SOMEBODY && InstalledService.isThisProcess()) {
            LogFormat.tell(InstalledService.ENDED + "; once this is mended: " + InstalledService.START);
        }
        return code;
    }
}
