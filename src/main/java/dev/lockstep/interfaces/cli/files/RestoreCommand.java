package dev.lockstep.interfaces.cli.files;

import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.ResolvedArguments;
import dev.lockstep.interfaces.cli.client.RewindRequest;
import dev.lockstep.interfaces.cli.text.Amount;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "restore",
        description = "Restore an old revision of a file, or a deleted file. The restored content becomes the newest"
                + " revision. A deleted directory is restored together with its contents.")
public final class RestoreCommand extends PathCommand {
    @Parameters(
            paramLabel = "PATH[@REV]",
            arity = "1..*",
            description = "Path in the folder. Without REV, the command restores the revision before the current one,"
                    + " or the last revision of a deleted file.")
    private List<String> paths = new ArrayList<>();

    @Option(
            names = "--if-match",
            paramLabel = "REV",
            description = "Restore the file only if REV is its current revision.")
    private @Nullable String ifMatch;

    @Option(names = "--timeout", converter = Amount.Seconds.class, description = TIMEOUT_HELP)
    private int timeoutSeconds = 30;

    @Option(names = "--json", description = "Print the API's JSON, one line for each path.")
    private boolean isJson;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        int status = ExitCode.OK;
        for (String path : paths) {
            status = Math.max(status, restore(client, volume.resolve(path, client)));
        }
        return status;
    }

    private int restore(ApiClient client, String path) throws IOException {
        PathArgument asked = PathArgument.parse(path, client);
        ApiClient.Answer response = client.restore(
                "/v1/restore/" + asked.uri() + asked.query(false), ifMatch, Duration.ofSeconds(timeoutSeconds));
        if (response.statusCode() != 200) {
            boolean isPerhapsDirectory = (response.statusCode() == 404 || response.statusCode() == 409)
                    && asked.revision().isEmpty()
                    && ifMatch == null;
            return isPerhapsDirectory
                    ? directory(client, path, asked.uri(), response.refusal())
                    : ApiOptions.refused(response.refusal());
        }
        Responses.Restoration answer = response.as(Responses.Restoration.class);
        String index = answer.restored().split("\\.", 2)[0];
        ResolvedArguments.tell(client, answer.path(), Moment.isLogIndex(index) ? index : null);
        System.out.println(
                isJson
                        ? response.text()
                        : answer.path() + "@" + answer.restored() + " is back as revision " + answer.revision());
        return ExitCode.OK;
    }

    /// Restores everything that was in a deleted directory.
    ///
    /// @param refusal the error from the earlier attempt to restore the path as a file; printed if the path was
    ///     not a directory either
    private int directory(ApiClient client, String path, String uri, ApiClient.Refused refusal) throws IOException {
        RewindRequest request = new RewindRequest(client, uri, "deletion", "", false);
        ApiClient.Answer planned = request.plan();
        if (planned.statusCode() != 200 || RewindText.isEmpty(planned.as(Responses.Preview.class))) {
            return ApiOptions.refused(refusal);
        }
        Responses.Preview plan = planned.as(Responses.Preview.class);
        ResolvedArguments.tell(client, URI.create("/" + uri).getPath().substring(1), Long.toString(plan.at()));
        if (!isJson) {
            System.out.println(new RewindText(path, null).of(plan));
        }
        return request.make(plan, path, isJson);
    }
}
