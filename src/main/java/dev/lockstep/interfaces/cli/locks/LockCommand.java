package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.Screen;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "lock",
        description =
                "Run a command on one server at a time. The command starts when it has the lock and this folder has"
                        + " the files that earlier holders saved at or below PATH. The exit status is that of the command, or 4 if"
                        + " the lock was not available or was lost.")
public final class LockCommand extends LockingCommand {
    /// With `--nonblock`, how long to wait for the files of a free lock.
    private static final Duration FILES_TIMEOUT = Duration.ofSeconds(30);

    @Parameters(
            index = "0",
            paramLabel = "PATH",
            description = "The name of the lock: a path in the folder, which does not have to exist.")
    private String path = "";

    @Option(
            names = {"-c", "--command"},
            paramLabel = "SCRIPT",
            description = "Run this string with $SHELL -c, instead of COMMAND.")
    private @Nullable String script;

    @Option(
            names = {"-w", "--timeout"},
            converter = FractionalSeconds.class,
            description =
                    "How long to wait for the lock and its files, in seconds or with a unit such as 5m. By default, there is no limit.")
    private @Nullable Integer timeoutSeconds;

    @Option(
            names = "--verbose",
            description = "Say what the command is waiting for, even if standard error is not a terminal.")
    private boolean isVerbose;

    @Option(
            names = {"-n", "--nonblock"},
            description = "Do not wait if somebody else holds the lock.")
    private boolean isNonblocking;

    @Option(
            names = "--takeover",
            description =
                    "Take the lock from a holder whose server has been silent for about 30 seconds. The last files of that holder may then be missing.")
    private boolean isTakeover;

    @Override
    protected int execute() throws IOException, InterruptedException {
        Duration usual = isNonblocking ? FILES_TIMEOUT : LockedRun.FOREVER;
        Duration timeout = timeoutSeconds == null ? usual : Duration.ofSeconds(timeoutSeconds);
        List<ApiClient> clients = api.connectAll();
        LockedRun run = new LockedRun(path, command(), childrenTimeout());
        ApiClient node = run.node(clients);
        LockWait wait = new LockWait(node, run.uri(node), isTakeover, Duration.ZERO, this::tellWaiting);
        return run.run(wait, isNonblocking ? Duration.ZERO : timeout, timeout);
    }

    private List<String> command() {
        if (script == null) {
            return command;
        }
        if (!command.isEmpty()) {
            throw new IllegalArgumentException("-c takes the whole command as one argument; put it in quotes");
        }
        String shell = System.getenv("SHELL");
        return List.of(shell == null || shell.isEmpty() ? "/bin/sh" : shell, "-c", script);
    }

    /// Redirected output may be a log in the folder, to which only the holder of the lock may write.
    private void tellWaiting(String reason) {
        if (isVerbose || Screen.ERR.isTerminal()) {
            LogFormat.tell("waiting for " + path + ": " + reason);
        }
    }

    /// Accepts a fraction as flock(1) does, and rounds it up.
    static final class FractionalSeconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return text.matches("\\d*\\.\\d+")
                    ? (int) Math.ceil(Double.parseDouble(text))
                    : new Amount.Seconds().convert(text);
        }
    }
}
