package dev.lockstep.interfaces.cli.server;

import dev.lockstep.disk.state.ServiceNotifier;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.api.FolderRegistry;
import dev.lockstep.interfaces.cli.config.ExitReason;
import dev.lockstep.interfaces.cli.config.FolderSwitch;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.Node;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Supervises the nodes of this machine's folders, each on its own thread, and starts or stops each node
/// according to its [FolderSwitch]. If one node cannot start, is stopped, or is removed from its cluster, the
/// other nodes keep running.
final class NodeGroup {
    private static final Duration RETRY = Duration.ofSeconds(5);

    private final NodeOptions first;
    private final FolderRegistry board = new FolderRegistry(this::listed, System::nanoTime);
    private final Semaphore ended = new Semaphore(0);
    /// The last [FolderSwitch] setting that was seen for each configuration file. Only the supervising thread
    /// uses this map.
    private final Map<Path, String> switched = new HashMap<>();

    private final Map<Path, Runner> runners = new ConcurrentHashMap<>();
    private volatile boolean isEnding;

    NodeGroup(NodeOptions first) {
        this.first = first;
    }

    /// Runs the nodes, and returns when none of them is running any more.
    ///
    /// @return the exit status; 0 if all folders were stopped
    int run() throws InterruptedException {
        Runtime.getRuntime().addShutdownHook(new Thread(() -> isEnding = true));
        Folders.files(first.file()).forEach(file -> follow(file, true));
        while (runners.values().stream().anyMatch(runner -> !runner.hasEnded)) {
            var _ = ended.tryAcquire(FolderSwitch.READ_EVERY.toMillis(), TimeUnit.MILLISECONDS);
            Folders.files(first.file()).forEach(file -> follow(file, false));
        }
        int code =
                runners.values().stream().mapToInt(runner -> runner.code).max().orElse(ExitCode.OK);
        if (code == ExitCode.OK) {
            // Notify systemd even though no node runs. Otherwise, systemd would report a failed start when all
            // folders are stopped.
            ServiceNotifier.fromEnvironment().send("READY=1");
        }
        return code;
    }

    /// Starts or stops a folder's node if its [FolderSwitch] has changed. A configuration file that appears after
    /// startup is ignored until its switch is turned on, because `init` or `join` may still be setting up that
    /// folder.
    private void follow(Path file, boolean isAtStart) {
        String setting = new FolderSwitch(file).setting();
        Runner runner = runners.get(file);
        if (setting.equals(switched.get(file)) || (runner != null && runner.isStopped && !runner.hasEnded)) {
            return;
        }
        switched.put(file, setting);
        if (FolderSwitch.isOff(setting)) {
            LogFormat.tell(Folders.name(file) + " is not replicated: " + new FolderSwitch(file).wayOut());
            if (runner != null) {
                runner.stop();
            }
        } else if ((isAtStart || FolderSwitch.isStart(setting)) && (runner == null || runner.hasEnded)) {
            Runner next = new Runner(file);
            runners.put(file, next);
            next.thread.start();
        }
    }

    private List<FolderRegistry.Listed> listed() {
        return Folders.files(first.file()).stream()
                .map(file -> {
                    Runner runner = runners.get(file);
                    Path known = runner == null || runner.hasEnded ? null : runner.folder;
                    return new FolderRegistry.Listed(
                            String.valueOf(known == null ? Folders.name(file) : known), new FolderSwitch(file).isOff());
                })
                .toList();
    }

    /// Runs one node on its own thread, from the request to start the node until the node has stopped.
    private final class Runner {
        private final Path file;
        private final Thread thread = Thread.ofPlatform().name("node").unstarted(this::run);
        private final AtomicReference<@Nullable Throwable> removal = new AtomicReference<>();
        private volatile @Nullable Path folder;
        private volatile boolean isStopped;
        private volatile boolean hasEnded;

        /// True until this node has started or failed. The service reports readiness to systemd only when this
        /// flag is false for all nodes.
        private volatile boolean isAwaited = true;

        private volatile int code = ExitCode.OK;

        Runner(Path file) {
            this.file = file;
        }

        void stop() {
            isStopped = true;
            code = ExitCode.OK;
            thread.interrupt();
        }

        private void run() {
            try {
                code = keepRunning();
            } catch (InterruptedException stopped) {
                code = ExitCode.OK;
            } catch (RuntimeException | Error defect) {
                defect.printStackTrace();
                Runtime.getRuntime().halt(ExitCode.FAILED);
            }
            isAwaited = false;
            hasEnded = true;
            ended.release();
        }

        /// Marks this node as started. Returns true if every node has either started or failed.
        private boolean started() {
            isAwaited = false;
            return runners.values().stream().noneMatch(runner -> runner.isAwaited);
        }

        /// Runs the node, retries failed starts, and returns the exit status. If this is the machine's only
        /// folder, a failed start is not retried here, because systemd restarts the process.
        private int keepRunning() throws InterruptedException {
            String told = "";
            while (!isEnding && !isStopped) {
                try {
                    return runOnce();
                } catch (StartRefused | IOException refused) {
                    isAwaited = false;
                    if (isStopped) {
                        break;
                    }
                    if (isAlone()) {
                        return NodeRun.ended(refused, String.valueOf(refused.getMessage()));
                    }
                    String line =
                            Objects.requireNonNullElse(folder, file) + " is not replicated: " + refused.getMessage();
                    if (!line.equals(told)) {
                        LogFormat.tell(line);
                    }
                    if (ExitCode.of(refused) == ExitCode.NEEDS_OPERATOR) {
                        return ExitCode.NEEDS_OPERATOR;
                    }
                    told = line;
                    Thread.sleep(RETRY);
                }
            }
            return ExitCode.OK;
        }

        private boolean isAlone() {
            return Folders.files(first.file()).equals(List.of(file));
        }

        /// Reads the current configuration from the file, and runs the node until it stops.
        private int runOnce() throws StartRefused, IOException {
            boolean isFirst = file.equals(first.file());
            NodeOptions options = isFirst ? first : NodeOptions.further(file);
            NodeConfig config = options.configured(null);
            folder = config.folder();
            Consumer<Throwable> failed = cause -> {
                if (!Node.isRemoval(cause) || isAlone()) {
                    NodeRun.fail(config, cause);
                } else if (removal.compareAndSet(null, cause)) {
                    thread.interrupt();
                }
            };
            try {
                new NodeRun(config, options.https(), isFirst, board, this::started).untilStopped(failed, node -> {});
            } catch (InterruptedException stopped) {
                Throwable cause = removal.get();
                if (cause != null) {
                    ExitReason.keep(config.state(), cause);
                    LogFormat.tell(config.folder() + " is not replicated any more: " + cause.getMessage());
                    return ExitCode.NEEDS_OPERATOR;
                }
            }
            return ExitCode.OK;
        }
    }
}
