package dev.lockstep.interfaces.cli.files;

import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.client.VolumeOption;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.ProgressLine;
import java.io.InputStream;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "cat", description = "Write a file, or an old revision of it, to standard output.")
public final class CatCommand implements Callable<Integer> {
    @Mixin
    private ApiOptions api = new ApiOptions();

    @Mixin
    private VolumeOption volume = new VolumeOption();

    @Parameters(
            paramLabel = "PATH[@REV]",
            description = "Path in the folder. Without REV, the current revision is printed.")
    private String path = "";

    @Option(
            names = "--at",
            paramLabel = "MOMENT",
            description = "Print the file as it was at an earlier point in time.")
    private @Nullable String at;

    @Option(
            names = "--local",
            description = "Answer from this node's data alone. This works without a majority, but the result may be"
                    + " out of date.")
    private boolean isLocal;

    @Override
    public Integer call() throws InterruptedException {
        return api.run(client -> {
            path = volume.resolve(path, client);
            PathArgument asked = PathArgument.parse(path, client);
            if (at != null && asked.revision().isPresent()) {
                System.err.println("lockstep: specify either a revision or --at, not both");
                return ExitCode.WRONG_USAGE;
            }
            String query = at == null
                    ? asked.query(isLocal)
                    : "?at=" + Moment.of(at, client) + (isLocal ? "&consistency=local" : "");
            InputStream body;
            try (ProgressLine _ = new ProgressLine(() -> "locating and verifying the file's content")) {
                body = client.open("/v1/files/" + asked.uri() + query);
            } catch (ApiClient.Refused refused) {
                return ApiOptions.unread(refused);
            }
            try (body) {
                body.transferTo(System.out);
                System.out.flush();
                return System.out.checkError() ? ExitCode.FAILED : ExitCode.OK;
            }
        });
    }
}
