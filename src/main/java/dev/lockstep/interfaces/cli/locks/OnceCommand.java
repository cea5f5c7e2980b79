package dev.lockstep.interfaces.cli.locks;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.text.Amount;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "once",
        description = "Run a command under a lock, unless any server has started it within a period. In that case, exit"
                + " with status 0 and print nothing. Put the same line into the crontab of every server.")
public final class OnceCommand extends LockingCommand {
    @Parameters(
            index = "0",
            paramLabel = "NAME",
            description = "The name of the job and of its lock: a path in the folder, which does not have to exist.")
    private String name = "";

    @Option(
            names = "--per",
            required = true,
            paramLabel = "DURATION",
            description =
                    "The period, such as 5m or 24h. A start counts for the period minus a tenth of it, or minus 90 minutes if that is less.")
    private String per = "";

    @Option(
            names = "--timeout",
            converter = Amount.Seconds.class,
            description =
                    "How long to wait for an earlier run that has not ended, or for a majority. The default is the period, but at least one minute.")
    private @Nullable Integer timeoutSeconds;

    @Override
    protected int execute() throws IOException, InterruptedException {
        List<ApiClient> clients = api.connectAll();
        Duration period = Duration.ofSeconds(Amount.seconds(per, 0));
        if (period.isZero() || period.compareTo(LockedRun.FOREVER) > 0) {
            throw new IllegalArgumentException("--per must be between one second and 100 years");
        }
        Duration timeout =
                Duration.ofSeconds(timeoutSeconds == null ? Math.max(period.toSeconds(), 60) : timeoutSeconds);
        LockedRun run = new LockedRun(name, command, childrenTimeout());
        ApiClient node = run.node(clients);
        return run.run(new LockWait(node, run.uri(node), true, period, _ -> {}), timeout, timeout);
    }
}
