package dev.lockstep.interfaces.cli.files;

import dev.lockstep.history.query.ChosenImage;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.OlderImageText;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "cat", description = "Write a file, or an old revision of it, to standard output.")
public final class CatCommand extends PathCommand {
    @Parameters(
            paramLabel = "PATH[@REV]",
            description = "Path in the folder. Without REV, the current revision is printed.")
    private String path = "";

    @Option(
            names = "--at",
            paramLabel = "MOMENT",
            description = "Print the file as it was at an earlier point in time.")
    private @Nullable String at;

    @Option(names = "--local", description = LOCAL_HELP)
    private boolean isLocal;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        path = volume.resolve(path, client);
        PathArgument asked = PathArgument.parse(path, client);
        if (at != null && asked.revision().isPresent()) {
            throw new IllegalArgumentException("specify either a revision or --at, not both");
        }
        String query = at == null
                ? asked.query(isLocal)
                : "?at=" + Moment.of(at, client) + (isLocal ? "&consistency=local" : "");
        InputStream body;
        List<String> older = new ArrayList<>();
        try (ProgressLine _ = new ProgressLine(() -> "locating and verifying the file's content")) {
            body = client.open("/v1/files/" + asked.uri() + query, older::add);
        } catch (ApiClient.Refused refused) {
            return ApiOptions.unread(refused);
        }
        try (body) {
            older.forEach(header -> LogFormat.tell(OlderImageText.of(ChosenImage.ofHeader(path, header))));
            body.transferTo(System.out);
            System.out.flush();
            return System.out.checkError() ? ExitCode.FAILED : ExitCode.OK;
        }
    }
}
