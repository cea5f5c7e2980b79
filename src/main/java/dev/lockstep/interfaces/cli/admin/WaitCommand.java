package dev.lockstep.interfaces.cli.admin;

import dev.lockstep.history.verify.PathProblem;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "wait",
        description = "Wait until this server's folder has all changes up to the given log index. Use the index that"
                + " `lockstep sync` prints. The command lists any files that the server cannot write.")
public final class WaitCommand extends ApiCommand {
    /// The maximum time that a single request waits. The value is below the API's limit for one request.
    private static final int STEP_SECONDS_MAX = 20;

    @Parameters(index = "0", paramLabel = "INDEX", description = "The log index to wait for.")
    private long index;

    @Parameters(
            index = "1..*",
            paramLabel = "PATH",
            description = "Wait for these files or directories, and fail if this server cannot write them before"
                    + " the timeout.")
    private List<String> paths = new ArrayList<>();

    @Option(names = "--strict", description = "Fail unless this server can write all files before the timeout.")
    private boolean isStrict;

    @Option(names = "--timeout", converter = Amount.Seconds.class, description = TIMEOUT_HELP)
    private int timeoutSeconds = 30;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        long deadline = System.nanoTime() + timeoutSeconds * 1_000_000_000L;
        StringBuilder wanted = new StringBuilder(isStrict || !paths.isEmpty() ? "&strict=true" : "");
        for (String path : paths) {
            wanted.append("&path=").append(PathArgument.parameter(PathResolver.find(path, client)));
        }
        while (true) {
            long left = Math.max(0, Math.ceilDiv(deadline - System.nanoTime(), 1_000_000_000L));
            ApiClient.Answer answer =
                    client.get("/v1/placed/" + index + "?wait=" + Math.min(left, STEP_SECONDS_MAX) + wanted);
            if (answer.statusCode() == 204) {
                list(client);
                return ExitCode.OK;
            }
            if (answer.statusCode() != 504 || left == 0) {
                throw answer.refusal();
            }
        }
    }

    private static void list(ApiClient client) throws IOException {
        for (PathProblem file : client.status().unplaceable()) {
            System.err.println(
                    "lockstep: this server cannot write " + file.path() + ", and will retry: " + file.reason());
        }
    }
}
