package dev.lockstep.interfaces.cli.server;

import dev.lockstep.cluster.members.Identity;
import dev.lockstep.cluster.members.OwnAddress;
import dev.lockstep.cluster.members.setup.Joining;
import dev.lockstep.disk.state.ExpectedMounts;
import dev.lockstep.disk.state.StartRefused;
import dev.lockstep.interfaces.cli.config.ConfigFile;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.InstalledService;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "init",
        description = "Create a cluster with this server as its only member, and start the node. The folder may"
                + " already contain files. To add other servers, run the command that `lockstep invite` prints.")
public final class InitCommand implements Callable<Integer> {
    @Mixin
    private NodeOptions options = new NodeOptions();

    @Option(
            names = "--no-start",
            description = "Set up the node without starting it. Start it later with `lockstep node`.")
    private boolean isOnlySetUp;

    private boolean hasRun;

    @Override
    public Integer call() {
        try {
            NodeConfig config = options.fresh(OwnAddress::usual);
            Optional<Identity> member = Identity.read(config.state());
            if (member.isPresent()) {
                new RepeatedSetup(options, config, member.get()).run(isOnlySetUp);
                return ExitCode.OK;
            }
            ExpectedMounts.beside(options.file()).require(config.home());
            OwnAddress.requireOutside(config.address());
            boolean isNew = !Files.exists(config.folder());
            Joining founding = new Joining(config.home(), config.address(), config.bound());
            try (founding) {
                options.requireStartable(config);
                options.keep(config, founding::found);
            }
            LogFormat.tell((isNew ? "created the folder " + config.folder() + "; " : "") + "created a cluster"
                    + " with one member; add more servers with `lockstep invite`; settings are in " + options.file());
            if (!isOnlySetUp) {
                start(config, founding);
            }
            return ExitCode.OK;
        } catch (InterruptedException stopped) {
            return ExitCode.OK;
        } catch (StartRefused | IOException refused) {
            LogFormat.tell(String.valueOf(refused.getMessage()));
            return ExitCode.FAILED;
        }
    }

    /// Starts the node. If the node cannot start, the whole setup is rolled back, so that `init` can be repeated
    /// with other settings.
    private void start(NodeConfig config, Joining founding) throws StartRefused, IOException, InterruptedException {
        try {
            NodeRun.asInstalled(options, config, node -> hasRun = true);
        } catch (StartRefused | IOException failed) {
            if (!hasRun) {
                options.takeBack();
                if (InstalledService.runs(options.file())) {
                    if (options.file().equals(ConfigFile.OF_MACHINE)
                            && Folders.further(ConfigFile.OF_MACHINE).isEmpty()) {
                        InstalledService.remove();
                    } else {
                        InstalledService.restart();
                    }
                }
                founding.takeBack();
                throw new IOException(
                        failed.getMessage() + " (everything that this command created has been removed)", failed);
            }
            throw failed;
        }
    }
}
