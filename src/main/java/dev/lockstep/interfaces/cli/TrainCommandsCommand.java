package dev.lockstep.interfaces.cli;

import dev.lockstep.interfaces.cli.text.ExitCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Runs the commands that scripts call often in one process, so that the ahead-of-time cache for commands covers
/// them all. [TrainCommand] starts this process.
@Command(name = "train-commands", hidden = true, description = "Run the usual commands against a training cluster.")
final class TrainCommandsCommand implements Callable<Integer> {
    /// The training cluster has a file named `medium`.
    private static final List<String> COMMANDS = List.of(
            "status",
            "status --json",
            "status medium",
            "sync",
            "sync --all",
            "ls",
            "log medium",
            "cat medium",
            "members",
            "journal",
            "conflicts",
            "lock job -- true",
            "locks");

    @Option(names = "--config", required = true, description = "The configuration file of a node.")
    private String config = "";

    @Override
    public Integer call() {
        for (String command : COMMANDS) {
            List<String> words = new ArrayList<>(List.of(command.split(" ")));
            words.addAll(1, List.of("--config", config));
            int code = LockstepCommand.execute(words.toArray(String[]::new));
            if (code != ExitCode.OK) {
                System.err.println("lockstep: training failed: `lockstep " + command + "` exited with status " + code);
                return code;
            }
        }
        return ExitCode.OK;
    }
}
