package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.ServiceNotifier;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.checks.FolderTrial;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The systemd service of the Debian package. It runs the node of this machine's configuration file.
public final class InstalledService {
    public static final String START = "systemctl start lockstep";
    /// Begins the last line of a node that only an administrator can start again.
    public static final String ENDED = "the service is not started again by itself";
    private static final String UNIT = "lockstep.service";
    public static final String LIMITS =
            "choose another folder, or allow it: systemctl edit lockstep, with the two lines [Service] and ReadWritePaths=FOLDER";
    /// The settings that decide where the service can write.
    private static final String SANDBOX = "User,Group,AmbientCapabilities,CapabilityBoundingSet,NoNewPrivileges,"
            + "SecureBits,ProtectSystem,ProtectHome,ReadWritePaths,ReadOnlyPaths,InaccessiblePaths,PrivateTmp";
    private static final int REFUSED = 77;
    private static final long ASK_AGAIN_MILLIS = 200;

    /// With a small folder the service is active within this time after its node answers.
    private static final long CATCH_UP_SECONDS = 5;

    private static final Path SYSTEMD_RUNS = Path.of("/run/systemd/system");
    private static final Path INSTALLED = Path.of("/usr/lib/systemd/system", UNIT);

    private InstalledService() {}

    /// Whether the service is installed and this user may start it.
    public static boolean runs(Path config) {
        return isThere() && isOfMachine(config) && isRoot();
    }

    private static boolean isOfMachine(Path config) {
        return config.equals(ConfigFile.OF_MACHINE) || Folders.isFurther(config, ConfigFile.OF_MACHINE);
    }

    private static boolean isThere() {
        return Files.exists(SYSTEMD_RUNS) && Files.exists(INSTALLED);
    }

    public static boolean isRoot() {
        return System.getProperty("user.name").equals("root");
    }

    /// The command that starts this machine's node; null if neither a node nor the service is set up.
    public static @Nullable String howToStart() {
        if (!isThere()) {
            return Files.exists(ConfigFile.usual()) ? "lockstep node" : null;
        }
        return Files.exists(ConfigFile.OF_MACHINE)
                ? (isRoot() ? "" : "sudo ") + "systemctl start lockstep (its log: journalctl -u lockstep)"
                : "lockstep init, or the command that `lockstep invite` prints on a member";
    }

    /// How to stop the node of a configuration file, for messages.
    public static String howToStop(Path config) {
        return isThere() && isOfMachine(config) ? "systemctl stop lockstep" : "Ctrl-C where it runs";
    }

    /// Whether systemd started this process.
    public static boolean isThisProcess() {
        return Files.exists(SYSTEMD_RUNS) && ServiceNotifier.fromEnvironment().isListening();
    }

    /// Requires that the service can write to the folder, or to the directory that is to contain it.
    static void requireWritable(NodeConfig config) throws InvalidConfiguration {
        String refusal = refusal(config.folder());
        if (refusal != null) {
            throw new InvalidConfiguration(
                    "the service cannot write to " + config.folder() + ": " + refusal + "; " + LIMITS);
        }
    }

    /// Tries with a real file, as the user and with the limits of the service.
    ///
    /// @return why it cannot write there; null if it can, or if this is unknown
    public static @Nullable String refusal(Path folder) {
        if (!isThere() || !isRoot()) {
            return null;
        }
        Path directory = folder;
        while (directory.getParent() != null && !Files.exists(directory)) {
            directory = directory.getParent();
        }
        List<String> command = new ArrayList<>(List.of("systemd-run", "--quiet", "--wait", "--pipe", "--collect"));
        try {
            run("systemctl", "show", "--property=" + SANDBOX, UNIT).lines().forEach(line -> command.add("-p" + line));
            String file = directory.resolve(FolderTrial.FILE).toString();
            command.addAll(List.of("sh", "-c", "touch \"$1\" && rm \"$1\" || exit " + REFUSED, "sh", file));
            Process trial =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String answer = new String(trial.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            return trial.waitFor() == REFUSED ? answer : null;
        } catch (IOException unknown) {
            return null;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return null;
        }
    }

    /// Starts the node now and at every boot. Returns when its API answers, without waiting until it has caught
    /// up.
    ///
    /// @param answers asks the node's API once
    /// @throws IOException if it cannot start; the message has the reason
    public static void start(NodeConfig config, Polling.Attempt<Boolean, IOException> answers)
            throws IOException, InterruptedException {
        own(config);
        LogFormat.tell("starting the service; its log: journalctl -u lockstep");
        try {
            run("systemctl", "enable", UNIT);
            // It reads the configuration files when it starts.
            if (!restartUntil(answers)
                    && !Folders.further(ConfigFile.OF_MACHINE).isEmpty()) {
                awaitAnswer(config, answers);
            }
        } catch (IOException failed) {
            throw new IOException(
                    "the service did not start: " + lastLine().orElse(String.valueOf(failed.getMessage())), failed);
        }
    }

    /// Restarts the service, and waits until it has started or its new process has answered for some seconds. The
    /// start includes catching up, which may take hours. systemd continues it when `systemctl` is ended.
    ///
    /// @return whether the node answers and is still starting
    private static boolean restartUntil(Polling.Attempt<Boolean, IOException> answers)
            throws IOException, InterruptedException {
        String before = invocation();
        Process restart = new ProcessBuilder("systemctl", "restart", UNIT)
                .redirectErrorStream(true)
                .start();
        try {
            while (!restart.waitFor(ASK_AGAIN_MILLIS, TimeUnit.MILLISECONDS)) {
                if (!invocation().equals(before)
                        && answers.run()
                        && !restart.waitFor(CATCH_UP_SECONDS, TimeUnit.SECONDS)) {
                    return true;
                }
            }
            var _ = output(restart, "systemctl restart " + UNIT);
            return false;
        } finally {
            restart.destroy();
        }
    }

    /// Identifies the current or last run of the service.
    private static String invocation() throws InterruptedException {
        return tryToRun("systemctl", "show", "--property=InvocationID", "--value", UNIT);
    }

    /// The service counts as started even if one of several nodes has failed.
    private static void awaitAnswer(NodeConfig config, Polling.Attempt<Boolean, IOException> answers)
            throws IOException, InterruptedException {
        while (!answers.run()) {
            Optional<String> reason = LastWords.of(config.state());
            if (reason.isPresent()) {
                throw new IOException(reason.get());
            }
            run("systemctl", "is-active", UNIT);
            Thread.sleep(ASK_AGAIN_MILLIS);
        }
    }

    /// The last line that the node has written for people in the last run of the service.
    private static Optional<String> lastLine() throws InterruptedException {
        tryToRun("journalctl", "--sync");
        String id = invocation();
        return tryToRun("journalctl", "_SYSTEMD_INVOCATION_ID=" + id, "--output=cat", "--lines=20", "--no-pager")
                .lines()
                .filter(line -> line.startsWith(LogFormat.PREFIX) && !line.contains(ENDED))
                .reduce((_, last) -> last)
                .map(line -> line.substring(LogFormat.PREFIX.length()));
    }

    /// Takes back [#start], also if the service is to be started again.
    public static void remove() throws InterruptedException {
        tryToRun("systemctl", "disable", "--now", UNIT);
        tryToRun("systemctl", "reset-failed", UNIT);
    }

    /// Lets the service forget a further folder whose configuration file was removed.
    public static void restart() throws InterruptedException {
        tryToRun("systemctl", "restart", UNIT);
    }

    /// Changes the owner of files that this process has written as root to the service's user.
    public static void own(NodeConfig config) throws IOException, InterruptedException {
        String user = run("systemctl", "show", "--property=User", "--value", UNIT);
        for (Path written : List.of(config.state(), config.folder().resolve(FolderMarker.NAME))) {
            if (Files.exists(written, LinkOption.NOFOLLOW_LINKS)) {
                run(
                        "chown",
                        "--recursive",
                        "--no-dereference",
                        (user.isEmpty() ? "root" : user) + ":",
                        written.toString());
            }
        }
    }

    /// @return empty if the command failed
    public static String tryToRun(String... command) throws InterruptedException {
        try {
            return run(command);
        } catch (IOException failed) {
            return "";
        }
    }

    public static String run(String... command) throws IOException, InterruptedException {
        return output(new ProcessBuilder(command).redirectErrorStream(true).start(), String.join(" ", command));
    }

    private static String output(Process process, String command) throws IOException, InterruptedException {
        String answer = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        if (process.waitFor() != 0) {
            throw new IOException(command + " failed: " + answer.replace('\n', ' '));
        }
        return answer;
    }
}
