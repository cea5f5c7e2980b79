package dev.lockstep.interfaces.cli.server;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.Places;
import dev.lockstep.disk.state.StateDirectory;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Candidate;
import dev.lockstep.interfaces.cli.config.FolderSwitch;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.LastWords;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.health.FolderSummary;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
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
        description = "List the folders of this server, or stop, start or remove one while the others run on.",
        subcommands = {FoldersCommand.Stop.class, FoldersCommand.Start.class, FoldersCommand.Remove.class})
public final class FoldersCommand implements Callable<Integer> {
    private static final String CONFIG = "Configuration file of the first folder.";
    private static final Duration ASK_AGAIN = Duration.ofMillis(200);
    /// A node that stops waits for all that programs have written.
    private static final Duration WAIT_MAX = Duration.ofSeconds(90);

    /// A process that runs has read the switch by then, also on a busy machine.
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

    private static List<Path> existing(Path first) {
        return Folders.files(first).stream().filter(Files::exists).toList();
    }

    /// An order for one folder. Each can be repeated, and says whether it has changed something.
    abstract static class OnOne implements Callable<Integer> {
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
                    throw new IOException("you may not change the directory of " + file.get() + ": use sudo");
                }
                return give(file.get());
            });
        }

        /// @param file the folder's configuration
        abstract int give(Path file) throws IOException, InterruptedException;

        int unknown() {
            LogFormat.tell(folder + " is no folder of this server; `lockstep folders` lists them");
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

        /// @return null if the node does not answer, or its configuration has a mistake
        static @Nullable ApiClient node(Path file) {
            try {
                return Candidate.configured(file).connect();
            } catch (IOException silent) {
                return null;
            }
        }

        /// Returns when the node has released the folder.
        ///
        /// @return whether anything has changed
        boolean stop(Path file) throws IOException, InterruptedException {
            FolderSwitch wanted = new FolderSwitch(file);
            boolean isChanged = !wanted.isOff() || isRunning(file);
            if (!wanted.isOff()) {
                ApiClient node = node(file);
                wanted.turnOff(node != null && isAlone(node));
            }
            if (!Polling.every(ASK_AGAIN).atMost(WAIT_MAX).until(() -> !isRunning(file))) {
                throw new IOException("the node of " + folder + " still runs; if it is an older build, restart the"
                        + " service or `lockstep node`, then repeat this command");
            }
            return isChanged;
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
            description = "Stop replicating one folder here, also after reboots. Its files stay, and the other servers"
                    + " count this one as down.")
    static final class Stop extends OnOne {
        @Override
        int give(Path file) throws IOException, InterruptedException {
            return done(stop(file) ? "is stopped" : "is stopped already");
        }
    }

    @Command(
            name = "start",
            description = "Start a folder that was stopped or could not start, with its configuration of now.")
    static final class Start extends OnOne {
        @Override
        int give(Path file) throws IOException, InterruptedException {
            FolderSwitch wanted = new FolderSwitch(file);
            if (!wanted.isOff() && node(file) != null) {
                return done("runs already");
            }
            NodeConfig config = configured(file);
            // A node that is still stopping would answer in the place of the new one.
            if (wanted.isOff()) {
                var _ = stop(file);
            }
            Optional<FileTime> lastEnd = LastWords.time(config.state());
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
                Optional<String> reason = LastWords.of(state);
                if (reason.isPresent() && !LastWords.time(state).equals(lastEnd)) {
                    throw new IOException(folder + " does not start: " + reason.get());
                }
                if (StateDirectory.isLocked(state, Machine.real())) {
                    // It is comparing its folder, which may be large.
                    begun = System.nanoTime();
                } else if (InstalledService.runs(file)) {
                    // The service ends when its last folder is stopped.
                    var _ = InstalledService.run("systemctl", "start", "--no-block", "lockstep");
                } else if (System.nanoTime() - begun > UNSUPERVISED_MAX.toNanos()) {
                    LogFormat.tell(folder + " may run again, but no process starts it: run `lockstep node`");
                    return ExitCode.UNREACHABLE;
                }
                if (System.nanoTime() - begun > WAIT_MAX.toNanos()) {
                    throw new IOException(folder + " does not start; see why: journalctl -u lockstep");
                }
            }
            return done("is started");
        }
    }

    @Command(
            name = "remove",
            description = "End one folder on this server, once it is the last member or no member any more. Its files"
                    + " and its history stay on the disk.")
    static final class Remove extends OnOne {
        @Option(names = "--force", description = "Go on although other servers may still count on this one.")
        private boolean isForced;

        @Override
        int unknown() {
            return done("is no folder of this server: nothing to do");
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
            return done("is removed, and its files stay. Its history is in " + config.state()
                    + ", its configuration in " + kept);
        }

        /// Whoever deletes the folder afterwards would empty the place, too.
        private void requireNoPlace() throws IOException {
            for (Places.Mount place : Places.ofMachine().all()) {
                if (Folders.real(place.folder()).equals(Folders.real(folder))) {
                    throw new IOException(place.directory() + " is a place of " + folder
                            + "; first: lockstep place --remove " + place.directory());
                }
            }
        }

        private void requireNotNeeded(Path file, NodeConfig config) throws IOException {
            ApiClient node = node(file);
            if (node != null) {
                List<String> members = node.members();
                if (members.size() > 1) {
                    throw new IOException(folder + " has the members " + String.join(", ", members)
                            + ": run `lockstep leave --folder " + folder
                            + "`, then repeat this command; or add --force");
                }
            } else if (!new FolderSwitch(file).wasAlone() && !LastWords.isOfRemoval(config.state())) {
                throw new IOException("other servers may count on " + folder
                        + ", whose node does not answer: start it by `lockstep folders start`, or add --force");
            }
        }

        /// The service needs the first file for as long as there are further ones.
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
