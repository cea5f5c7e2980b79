package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.interfaces.cli.text.Amount;
import java.time.Duration;
import picocli.CommandLine.Option;

/// The option `--children-timeout` of `lockstep lock` and `lockstep once`.
final class ChildrenOption {
    @Option(
            names = "--children-timeout",
            converter = Amount.Seconds.class,
            description =
                    "How long to wait for the child processes of the command after it has exited, in seconds or with a unit such as 5m. They are then stopped (default: ${DEFAULT-VALUE}).")
    private int childrenSeconds = LeasedLock.CHILDREN_SECONDS;

    Duration timeout() {
        return Duration.ofSeconds(childrenSeconds);
    }
}
