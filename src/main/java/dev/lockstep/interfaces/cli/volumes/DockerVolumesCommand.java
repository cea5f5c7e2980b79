package dev.lockstep.interfaces.cli.volumes;

import dev.lockstep.disk.state.ServiceNotifier;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.VolumeNode;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.volumes.docker.DockerPlugin;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "docker",
        description = "Run the Docker volume driver `lockstep` for this machine until the command is stopped. The"
                + " service lockstep-volumes runs this command.")
final class DockerVolumesCommand extends ApiCommand {
    @Option(
            names = "--socket",
            paramLabel = "FILE",
            description = "Socket on which the Docker engine reaches the driver (default:"
                    + " /run/docker/plugins/lockstep.sock).")
    private Path socket = Path.of("/run/docker/plugins/lockstep.sock");

    @Option(
            names = "--state",
            paramLabel = "DIR",
            description = "Directory that stores the list of mounts. The directory must be emptied at every reboot"
                    + " (default: /run/lockstep-volumes).")
    private Path state = Path.of("/run/lockstep-volumes");

    @Override
    protected int execute() throws IOException, InterruptedException {
        BlockingQueue<Throwable> defects = new LinkedBlockingQueue<>();
        try (DockerPlugin plugin =
                new DockerPlugin(new VolumeNode(api.connection()), state, configuredFolder(), defects::add)) {
            plugin.start(socket);
            ServiceNotifier.fromEnvironment().send("READY=1");
            System.out.println("serving volumes at " + socket);
            throw new IllegalStateException(defects.take());
        } catch (AccessDeniedException denied) {
            throw new IOException("permission denied for " + denied.getFile() + ": run this command as root", denied);
        }
    }

    /// Returns the folder from the node's configuration file. The result is empty if the user selected the node
    /// by its address or by a demo's data directory.
    private Optional<Path> configuredFolder() {
        return api.isOneNamed() && api.folder() == null
                ? Optional.empty()
                : Folders.all(api.first()).stream()
                        .filter(file -> file.path().equals(api.configuration()))
                        .findFirst()
                        .flatMap(Folders::folder);
    }
}
