package dev.lockstep.interfaces.cli.files;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.PathResolver;
import dev.lockstep.interfaces.cli.client.ResolvedArguments;
import dev.lockstep.interfaces.cli.client.RewindRequest;
import dev.lockstep.interfaces.cli.text.Consent;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "rewind",
        description = "Revert a directory or the whole folder to an earlier point in time, on all servers. The command"
                + " first shows what would change. You can undo a rewind.")
public final class RewindCommand extends PathCommand {
    @Parameters(paramLabel = "PATH", arity = "0..1", description = "Path in the folder (default: its root).")
    private String path = "";

    @Option(
            names = "--to",
            paramLabel = "MOMENT",
            description = "The point in time to revert to: a log index, or a time such as 13:00, 2h or yesterday.")
    private @Nullable String to;

    @Option(
            names = "--since",
            paramLabel = "MOMENT",
            description = "A synonym for --to that reads better together with --node.")
    private @Nullable String since;

    @Option(
            names = "--node",
            description = "Revert only the changes that the given node has made since MOMENT. Files that another node"
                    + " changed afterwards are left unchanged.")
    private @Nullable String node;

    @Option(names = "--keep-new", description = "Keep the files that were created after MOMENT.")
    private boolean isKeepingNew;

    @Option(names = "--dry-run", description = "Only show what would change.")
    private boolean isDry;

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean isAgreed;

    @Option(names = "--json", description = "Print the API's JSON.")
    private boolean isJson;

    @Override
    protected int execute() throws IOException, InterruptedException {
        String moment = to == null ? since : to;
        if (moment == null || (to != null && since != null)) {
            throw new IllegalArgumentException(
                    "specify one point in time, such as --to 13:00 or a log index from" + " `lockstep journal`");
        }
        if (!isDry && !isAgreed && !isJson && !Consent.canAsk()) {
            throw new IllegalArgumentException("cannot ask for confirmation without a terminal. Add --yes to rewind, or"
                    + " --dry-run to see what would change");
        }
        ApiClient client = api.connect();
        path = volume.resolve(path, client);
        String resolved = path.isEmpty() ? "" : PathResolver.find(path, client);
        RewindRequest request = new RewindRequest(
                client,
                PathArgument.encode(resolved),
                Moment.of(moment, client),
                Objects.toString(node, ""),
                isKeepingNew);
        client.requireKnown(node);
        ResolvedArguments.tell(client, resolved, request.to());
        ApiClient.Answer answer = request.plan();
        Responses.Preview plan = answer.as(Responses.Preview.class);
        boolean isToDo = !isDry && !RewindText.isEmpty(plan) && (isAgreed || !isJson);
        if (!isJson || !isToDo) {
            System.out.println(isJson ? answer.text() : new RewindText(path, node).of(plan));
        }
        if (isToDo && !isAgreed && !Consent.ask("Continue?")) {
            return ExitCode.FAILED;
        }
        return isToDo ? request.make(plan, path, isJson) : ExitCode.OK;
    }
}
