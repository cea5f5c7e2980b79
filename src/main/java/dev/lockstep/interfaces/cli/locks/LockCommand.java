package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.LogFormat;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "lock",
        description =
                "Run a command on one server at a time. The command starts when it has the lock and this folder has"
                        + " the files that earlier holders saved at or below PATH. The exit status is that of the command, or 4 if"
                        + " the lock was not available or was lost.")
public final class LockCommand implements Callable<Integer> {
    /// With `--nonblock`, how long to wait for the files of a free lock.
    private static final Duration FILES_TIMEOUT = Duration.ofSeconds(30);

    @Mixin
    private ApiOptions api = new ApiOptions();

    @Parameters(
            index = "0",
            paramLabel = "PATH",
            description = "The name of the lock: a path in the folder, which does not have to exist.")
    private String path = "";

    @Parameters(
            index = "1..*",
            paramLabel = "COMMAND",
            parameterConsumer = LockedRun.Rest.class,
            description = "The command and its arguments, after --.")
    private List<String> command = List.of();

    @Option(
            names = "--timeout",
            converter = Amount.Seconds.class,
            description =
                    "How long to wait for the lock and its files, in seconds or with a unit such as 5m. By default, there is no limit.")
    private @Nullable Integer timeoutSeconds;

    @Option(names = "--nonblock", description = "Do not wait if somebody else holds the lock.")
    private boolean isNonblocking;

    @Option(
            names = "--takeover",
            description =
                    "Take the lock from a holder whose server has been silent for about 30 seconds. The last files of that holder may then be missing.")
    private boolean isTakeover;

    @Override
    public Integer call() throws InterruptedException {
        Duration usual = isNonblocking ? FILES_TIMEOUT : LockedRun.FOREVER;
        Duration timeout = timeoutSeconds == null ? usual : Duration.ofSeconds(timeoutSeconds);
        return api.runOnAll(clients -> {
            LockedRun run = new LockedRun(path, command);
            ApiClient node = run.node(clients);
            LockWait wait = new LockWait(
                    node,
                    run.uri(node),
                    isTakeover,
                    Duration.ZERO,
                    reason -> LogFormat.tell("waiting for " + path + ": " + reason));
            return run.run(wait, isNonblocking ? Duration.ZERO : timeout, timeout);
        });
    }
}
