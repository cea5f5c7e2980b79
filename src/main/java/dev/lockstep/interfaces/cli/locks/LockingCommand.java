package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.text.Amount;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The base class of `lockstep lock` and `lockstep once`.
abstract class LockingCommand extends ApiCommand {
    @Parameters(
            index = "1..*",
            paramLabel = "COMMAND",
            parameterConsumer = LockedRun.Rest.class,
            description = "The command and its arguments, after --.")
    List<String> command = List.of();

    @Option(
            names = "--children-timeout",
            converter = Amount.Seconds.class,
            description =
                    "How long to wait for the child processes of the command after it has exited, in seconds or with a unit such as 5m. They are then stopped (default: ${DEFAULT-VALUE}).")
    private int childrenSeconds = LeasedLock.CHILDREN_SECONDS;

    Duration childrenTimeout() {
        return Duration.ofSeconds(childrenSeconds);
    }
}
