package dev.lockstep.interfaces.cli.server;

import dev.lockstep.disk.state.InvalidConfiguration;
import dev.lockstep.disk.state.Machine;
import dev.lockstep.interfaces.api.HttpsConfig;
import dev.lockstep.interfaces.cli.config.Folders;
import dev.lockstep.interfaces.cli.config.NodeOptions;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.node.config.NodeConfig;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "config",
        description = "Check the configuration of this server's node.",
        subcommands = ConfigCommand.Check.class)
public final class ConfigCommand {
    @Command(name = "check", description = "Find mistakes in the configuration, without starting the node.")
    static final class Check implements Callable<Integer> {
        @Mixin
        private NodeOptions options = new NodeOptions();

        @Override
        public Integer call() {
            try {
                if (!Folders.isVacant(options.file())) {
                    NodeConfig config = options.configured(null);
                    config.check(Machine.real());
                    HttpsConfig _ = options.https();
                    options.toKeep(config).values().forEach((key, value) -> System.out.println(key + " = " + value));
                }
                for (Path file : Folders.further(options.file())) {
                    NodeOptions further = NodeOptions.further(file);
                    further.configured(null).check(Machine.real());
                    HttpsConfig _ = further.https();
                    System.out.println("# " + file + " is valid");
                }
                return ExitCode.OK;
            } catch (InvalidConfiguration mistake) {
                LogFormat.tell(String.valueOf(mistake.getMessage()));
                return ExitCode.FAILED;
            }
        }
    }
}
