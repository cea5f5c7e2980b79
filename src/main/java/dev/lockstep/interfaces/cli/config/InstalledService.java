package dev.lockstep.interfaces.cli.config;

import dev.lockstep.base.periodic.Polling;
import dev.lockstep.cluster.members.FolderMarker;
import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.disk.state.ServiceNotifier;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.checks.FolderProbe;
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

/// Controls the systemd service that the Debian package installs. The service runs the nodes that are configured
/// in `/etc/lockstep`.
public final class InstalledService {
    public static final String START = "systemctl start lockstep";
    /// A node logs this text before it exits with an error that only an administrator can fix. systemd does not
    /// restart the node after such an error.
    public static final String ENDED = "systemd will not restart the service automatically";
    private static final String UNIT = "lockstep.service";
    public static final String LIMITS = "choose another folder, or give the service write access. To give access, run"
            + " `systemctl edit lockstep` and add ReadWritePaths=FOLDER in a [Service] section";
    /// The properties of the systemd unit that determine where the service can write.
    private static final String SANDBOX = "User,Group,AmbientCapabilities,CapabilityBoundingSet,NoNewPrivileges,"
            + "SecureBits,ProtectSystem,ProtectHome,ReadWritePaths,ReadOnlyPaths,InaccessiblePaths,PrivateTmp";
    private static final int REFUSED = 77;
    private static final long ASK_AGAIN_MILLIS = 200;

    /// How long to wait for systemd to report the service as active, once the node's API responds.
    /// The service becomes active when the node has caught up with the cluster. This timeout is long enough
    /// for a node with a small folder to catch up.
    private static final long CATCH_UP_SECONDS = 5;

    private static final Path SYSTEMD_RUNS = Path.of("/run/systemd/system");
    private static final Path INSTALLED = Path.of("/usr/lib/systemd/system", UNIT);

    private InstalledService() {}

    /// Returns whether the systemd service should run the node. This requires that the service is installed, that
    /// the configuration file is in `/etc/lockstep`, and that the user is root.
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

    /// Returns instructions for starting this machine's node. Returns null if there is neither a configuration
    /// file nor an installed service.
    public static @Nullable String howToStart() {
        if (!isThere()) {
            return Files.exists(ConfigFile.usual()) ? "lockstep node" : null;
        }
        return Files.exists(ConfigFile.OF_MACHINE)
                ? (isRoot() ? "" : "sudo ") + "systemctl start lockstep (to see the log: journalctl -u lockstep)"
                : "lockstep init, or the command that `lockstep invite` prints on a member";
    }

    public static String howToStop(Path config) {
        return isThere() && isOfMachine(config) ? "systemctl stop lockstep" : "press Ctrl-C in its terminal";
    }

    /// Returns whether systemd started this process.
    public static boolean isThisProcess() {
        return Files.exists(SYSTEMD_RUNS) && ServiceNotifier.fromEnvironment().isListening();
    }

    /// Checks that the service can write to the folder. If the folder does not exist yet, its parent directory is
    /// checked instead.
    static void requireWritable(NodeConfig config) throws InvalidConfiguration {
        String refusal = refusal(config.folder());
        if (refusal != null) {
            throw new InvalidConfiguration(
                    "the service cannot write to " + config.folder() + ": " + refusal + "; " + LIMITS);
        }
    }

    /// Tests whether the service can write to a folder. The test creates a real file, using the service's user
    /// and systemd sandbox settings.
    ///
    /// @return the reason why the service cannot write there; null if it can, or if the test could not be run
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
            String file = directory.resolve(FolderProbe.FILE).toString();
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

    /// Starts the service and enables it at boot. Returns as soon as the node's API answers, without waiting for
    /// the node to catch up.
    ///
    /// @param answers checks once whether the node's API answers
    /// @throws IOException if the service cannot start; the message gives the reason
    public static void start(NodeConfig config, Polling.Attempt<Boolean, IOException> answers)
            throws IOException, InterruptedException {
        own(config);
        LogFormat.tell("starting the service; to see its log, run: journalctl -u lockstep");
        try {
            run("systemctl", "enable", UNIT);
            // Use `restart` rather than `start`, because a running service does not read new configuration files.
            if (!restartUntil(answers)
                    && !Folders.further(ConfigFile.OF_MACHINE).isEmpty()) {
                awaitAnswer(config, answers);
            }
        } catch (IOException failed) {
            throw new IOException(
                    "the service did not start: " + lastLine().orElse(String.valueOf(failed.getMessage())), failed);
        }
    }

    /// Restarts the service, and waits until systemd reports it as active. The service is not active until the
    /// node has caught up with the cluster, which can take hours. The method therefore stops waiting a few
    /// seconds after the new process first responds. Terminating `systemctl` at that point does not cancel the
    /// start.
    ///
    /// @return true if the node answers but the service is not active yet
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

    private static String invocation() throws InterruptedException {
        return tryToRun("systemctl", "show", "--property=InvocationID", "--value", UNIT);
    }

    /// Waits until the API of this node answers. An active service is not enough, because systemd reports the
    /// service as started even if one of several nodes has failed.
    private static void awaitAnswer(NodeConfig config, Polling.Attempt<Boolean, IOException> answers)
            throws IOException, InterruptedException {
        while (!answers.run()) {
            Optional<String> reason = ExitReason.of(config.state());
            if (reason.isPresent()) {
                throw new IOException(reason.get());
            }
            run("systemctl", "is-active", UNIT);
            Thread.sleep(ASK_AGAIN_MILLIS);
        }
    }

    /// Returns the last message that the node printed for the user during the most recent run of the service. The
    /// message is read with `journalctl`.
    private static Optional<String> lastLine() throws InterruptedException {
        tryToRun("journalctl", "--sync");
        String id = invocation();
        return tryToRun("journalctl", "_SYSTEMD_INVOCATION_ID=" + id, "--output=cat", "--lines=20", "--no-pager")
                .lines()
                .filter(line -> line.startsWith(LogFormat.PREFIX) && !line.contains(ENDED))
                .reduce((_, last) -> last)
                .map(line -> line.substring(LogFormat.PREFIX.length()));
    }

    /// Reverts [#start]: stops and disables the service, even if systemd is about to restart it.
    public static void remove() throws InterruptedException {
        tryToRun("systemctl", "disable", "--now", UNIT);
        tryToRun("systemctl", "reset-failed", UNIT);
    }

    /// Restarts the service. Call this after removing the configuration file of an additional folder, so that the
    /// service stops running that folder.
    public static void restart() throws InterruptedException {
        tryToRun("systemctl", "restart", UNIT);
    }

    /// Returns the id of the user that will run the node of a configuration file.
    public static int nodeUser(Path config) throws IOException, InterruptedException {
        return runs(config)
                ? Integer.parseUnsignedInt(run("id", "--user", "--", user()))
                : Machine.real().user();
    }

    private static String user() throws IOException, InterruptedException {
        String user = run("systemctl", "show", "--property=User", "--value", UNIT);
        return user.isEmpty() ? "root" : user;
    }

    /// Changes the owner of the state directory and the folder's marker to the service user, because this process
    /// created them as root.
    public static void own(NodeConfig config) throws IOException, InterruptedException {
        String user = user();
        for (Path written : List.of(config.state(), config.folder().resolve(FolderMarker.NAME))) {
            if (Files.exists(written, LinkOption.NOFOLLOW_LINKS)) {
                run("chown", "--recursive", "--no-dereference", user + ":", written.toString());
            }
        }
    }

    /// Runs a command and returns its output, or an empty string if the command fails.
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
