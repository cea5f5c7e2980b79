package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.Places;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Candidate;
import dev.lockstep.interfaces.cli.config.ExitReason;
import dev.lockstep.interfaces.cli.config.FolderSwitch;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.health.FolderSummary;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import dev.lockstep.interfaces.overview.ClusterView;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.json.JsonMapper;

@Command(
        name = "folders",
        description = "List this server's folders, or stop, start or remove one folder without affecting the others.",
        subcommands = {FoldersCommand.Stop.class, FoldersCommand.Start.class, FoldersCommand.Remove.class})
public final class FoldersCommand implements Callable<Integer> {
    private static final String CONFIG =
            "The main configuration file, which belongs to the first folder that was set up on this server.";
    private static final Duration ASK_AGAIN = Duration.ofMillis(200);
    /// The timeout for stopping or starting a node. The timeout is long because a node flushes all written data
    /// to disk before it stops.
    private static final Duration WAIT_MAX = Duration.ofSeconds(90);

    /// How long to wait for a running `lockstep node` process to notice that a folder was switched on. If nothing
    /// has happened by then, the command assumes that Lockstep is not running.
    private static final Duration UNSUPERVISED_MAX = Duration.ofSeconds(15);

    @Option(names = "--config", description = CONFIG)
    private Path first = Candidate.usualConfiguration();

    @Option(names = "--json", description = "Print one JSON object for each folder.")
    private boolean isJson;

    @Override
    public Integer call() {
        for (Path file : existing(first)) {
            FolderSummary one = FolderSummary.of(file);
            System.out.println(
                    isJson
                            ? JsonMapper.shared()
                                    .createObjectNode()
                                    .put("folder", one.folder().toString())
                                    .put("config", file.toString())
                                    .put("state", one.state())
                                    .put("text", one.text())
                                    .toString()
                            : "%-24s %-8s %s".formatted(one.folder(), one.state(), one.text()));
        }
        return ExitCode.OK;
    }

    static boolean isNeededForQuorum(ClusterView cluster) {
        List<ClusterView.Row> voters =
                cluster.nodes().stream().filter(ClusterView.Row::votes).toList();
        List<String> up = voters.stream()
                .filter(ClusterView.Row::answers)
                .map(ClusterView.Row::node)
                .toList();
        return cluster.nodes().size() > 1 && up.contains(cluster.node()) && up.size() == voters.size() / 2 + 1;
    }

    private static List<Path> existing(Path first) {
        return Folders.files(first).stream().filter(Files::exists).toList();
    }

    /// The base class of the subcommands that act on one folder. Each subcommand is idempotent, and reports
    /// whether it changed anything.
    abstract static class FolderSubcommand implements Callable<Integer> {
        @Parameters(paramLabel = "DIR", description = "The folder.")
        Path folder = Path.of("");

        @Option(names = "--config", description = CONFIG)
        Path first = Candidate.usualConfiguration();

        @Override
        public Integer call() throws InterruptedException {
            return ApiOptions.guarded(() -> {
                Optional<Path> file = Folders.of(folder, first);
                if (file.isEmpty()) {
                    return unknown();
                }
                if (!Files.isWritable(file.get().toAbsolutePath().resolveSibling("."))) {
                    throw new IOException("you do not have write permission for the directory that contains "
                            + file.get() + ": use sudo");
                }
                return give(file.get());
            });
        }

        /// Runs the subcommand and returns its exit status.
        ///
        /// @param file the folder's configuration file
        abstract int give(Path file) throws IOException, InterruptedException;

        int unknown() {
            LogFormat.tell(folder + " is not a folder of this server; `lockstep folders` lists the folders");
            return ExitCode.WRONG_USAGE;
        }

        int done(String result) {
            System.out.println(folder + " " + result);
            return ExitCode.OK;
        }

        NodeConfig configured(Path file) throws IOException {
            try {
                return (file.equals(first) ? NodeOptions.of(file) : NodeOptions.further(file)).configured(null);
            } catch (InvalidConfiguration wrong) {
                throw new IOException(wrong.getMessage(), wrong);
            }
        }

        /// @return a client for the folder's node; null if the node does not respond or its configuration is
        ///     invalid
        static @Nullable ApiClient node(Path file) {
            try {
                return Candidate.configured(file).connect();
            } catch (IOException silent) {
                return null;
            }
        }

        /// Stops the folder's node, and waits until the node has released the folder.
        ///
        /// @return false if the folder was already stopped
        boolean stop(Path file) throws IOException, InterruptedException {
            FolderSwitch wanted = new FolderSwitch(file);
            boolean isChanged = !wanted.isOff() || isRunning(file);
            if (!wanted.isOff()) {
                ApiClient node = node(file);
                if (node != null) {
                    warnAboutQuorum(node);
                }
                wanted.turnOff(node != null && isAlone(node));
            }
            if (!Polling.every(ASK_AGAIN).atMost(WAIT_MAX).until(() -> !isRunning(file))) {
                throw new IOException("the node of " + folder + " is still running."
                        + " Restart the service or `lockstep node`, then repeat this command");
            }
            return isChanged;
        }

        private void warnAboutQuorum(ApiClient node) {
            try {
                if (isNeededForQuorum(node.cluster())) {
                    LogFormat.tell("warning: without this server, the others are not a majority. No server can commit"
                            + " changes to " + folder + " until this server or another missing one is back");
                }
            } catch (IOException unknown) {
                LogFormat.tell("warning: the other servers may need this one for a majority: " + unknown.getMessage());
            }
        }

        private static boolean isAlone(ApiClient node) {
            try {
                return node.members().size() == 1;
            } catch (IOException unknown) {
                return false;
            }
        }

        private boolean isRunning(Path file) {
            try {
                return StateDirectory.isLocked(configured(file).state(), Machine.real()) || node(file) != null;
            } catch (IOException mistake) {
                return node(file) != null;
            }
        }
    }

    @Command(
            name = "stop",
            description = "Stop replicating one folder on this server. The folder remains stopped after a"
                    + " reboot. Its files are kept, and the other servers treat this server as down.")
    static final class Stop extends FolderSubcommand {
        @Override
        int give(Path file) throws IOException, InterruptedException {
            return done(stop(file) ? "is stopped" : "is already stopped");
        }
    }

    @Command(
            name = "start",
            description = "Start replicating a folder that was stopped or failed to start. The folder's configuration"
                    + " file is read again.")
    static final class Start extends FolderSubcommand {
        @Override
        int give(Path file) throws IOException, InterruptedException {
            FolderSwitch wanted = new FolderSwitch(file);
            if (!wanted.isOff() && node(file) != null) {
                return done("is already running");
            }
            NodeConfig config = configured(file);
            // Wait until the old node has stopped. Otherwise, a response from the old node could be mistaken for
            // a successful start.
            if (wanted.isOff()) {
                var _ = stop(file);
            }
            Optional<FileTime> lastEnd = ExitReason.time(config.state());
            wanted.turnOn();
            try {
                config.check(Machine.real());
            } catch (InvalidConfiguration wrong) {
                throw new IOException(wrong.getMessage(), wrong);
            }
            return awaitStart(file, config.state(), lastEnd);
        }

        private int awaitStart(Path file, Path state, Optional<FileTime> lastEnd)
                throws IOException, InterruptedException {
            for (long begun = System.nanoTime(); node(file) == null; Thread.sleep(ASK_AGAIN)) {
                Optional<String> reason = ExitReason.of(state);
                if (reason.isPresent() && !ExitReason.time(state).equals(lastEnd)) {
                    throw new IOException(folder + " failed to start: " + reason.get());
                }
                if (StateDirectory.isLocked(state, Machine.real())) {
                    // The node is still scanning its folder, which may be large, so restart the timeout.
                    begun = System.nanoTime();
                } else if (InstalledService.runs(file)) {
                    // The service exits when its last folder is stopped, so it may have to be started again.
                    var _ = InstalledService.run("systemctl", "start", "--no-block", "lockstep");
                } else if (System.nanoTime() - begun > UNSUPERVISED_MAX.toNanos()) {
                    LogFormat.tell(folder + " is enabled again, but Lockstep is not running. Run `lockstep node` to"
                            + " start replicating the folder");
                    return ExitCode.UNREACHABLE;
                }
                if (System.nanoTime() - begun > WAIT_MAX.toNanos()) {
                    throw new IOException(folder + " failed to start; for the reason, see: journalctl -u lockstep");
                }
            }
            return done("is started");
        }
    }

    @Command(
            name = "remove",
            description = "Remove one folder from this server. The server must be the last member of the"
                    + " folder's cluster, or must have left that cluster. The folder's files and history are"
                    + " kept on disk.")
    static final class Remove extends FolderSubcommand {
        @Option(
                names = "--force",
                description = "Remove the folder even if other servers may still need this server as a member.")
        private boolean isForced;

        @Override
        int unknown() {
            return done("is not a folder of this server: nothing to do");
        }

        @Override
        int give(Path file) throws IOException, InterruptedException {
            NodeConfig config = configured(file);
            requireNoPlace();
            if (!isForced) {
                requireNotNeeded(file, config);
            }
            var _ = stop(file);
            Path kept = file.resolveSibling(file.getFileName() + ".removed");
            Files.copy(file, kept, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
            forget(file);
            return done("is removed from Lockstep, but its files are kept. The folder's history is in " + config.state()
                    + ", and its configuration is saved in " + kept);
        }

        /// Refuses to remove a folder that still contains a directory added with `lockstep place`. Deleting the
        /// folder afterwards would also delete the files in that directory.
        private void requireNoPlace() throws IOException {
            for (Places.Mount place : Places.ofMachine().all()) {
                if (Folders.real(place.folder()).equals(Folders.real(folder))) {
                    throw new IOException(place.directory() + " was added to " + folder
                            + " with `lockstep place`; first run: lockstep place --remove " + place.directory());
                }
            }
        }

        private void requireNotNeeded(Path file, NodeConfig config) throws IOException {
            ApiClient node = node(file);
            if (node != null) {
                List<String> members = node.members();
                if (members.size() > 1) {
                    throw new IOException("the cluster of " + folder + " still has the members "
                            + String.join(", ", members) + ". Run `lockstep leave --folder " + folder
                            + "` first, or add --force");
                }
            } else if (!new FolderSwitch(file).wasAlone() && !ExitReason.isOfRemoval(config.state())) {
                throw new IOException("other servers may still depend on " + folder + ", and the folder's node does"
                        + " not answer. Start the node with `lockstep folders start`, or add --force");
            }
        }

        /// Deletes the folder's configuration file. If the file is the main configuration file and other
        /// folders remain, the file is emptied instead, because the service needs that file to exist.
        private void forget(Path file) throws IOException, InterruptedException {
            boolean isLast = existing(first).equals(List.of(file));
            if (isLast) {
                if (InstalledService.runs(first)) {
                    InstalledService.remove();
                }
                Files.delete(file);
                Files.deleteIfExists(first);
            } else if (file.equals(first)) {
                Files.write(file, new byte[0]);
            } else {
                Files.delete(file);
            }
            new FolderSwitch(file).delete();
        }
    }
}
