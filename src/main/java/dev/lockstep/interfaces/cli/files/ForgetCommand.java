package dev.lockstep.interfaces.cli.files;

import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.client.ResolvedArguments;
import dev.lockstep.interfaces.cli.text.Amount;
import java.io.IOException;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "forget",
        description = "Stop replicating files that match .lockstepignore but were added before the ignore rule. The"
                + " files remain on every node.")
public final class ForgetCommand extends ApiCommand {
    @Parameters(paramLabel = "PATH", description = "Path in the folder. A directory includes everything below it.")
    private String path = "";

    @Option(names = "--timeout", converter = Amount.Seconds.class, description = TIMEOUT_HELP)
    private int timeoutSeconds = 60;

    @Override
    protected int execute() throws IOException, InterruptedException {
        Duration timeout = Duration.ofSeconds(timeoutSeconds);
        ApiClient client = api.connect();
        // This command takes no revision, so `lib@1.2` is a name, and must not select `lib`.
        String resolved = PathResolver.find(path.replaceFirst("@$", ""), client);
        ResolvedArguments.tell(client, resolved);
        String uri = "/v1/forget/" + PathArgument.encode(resolved);
        return ApiOptions.print(
                client.post(uri, new RequestBodies.Timed(timeout.toMillis()), timeout.plusSeconds(5)),
                "the files are no longer replicated");
    }
}
