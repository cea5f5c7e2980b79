package dev.lockstep.interfaces.cli.files;

import dev.lockstep.history.query.Listing;
import dev.lockstep.history.verify.GatherReport;
import dev.lockstep.history.verify.SyncReport;
import dev.lockstep.interfaces.api.json.RequestBodies;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiCommand;
import dev.lockstep.interfaces.cli.client.Marks;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.text.ExitCode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.json.JsonMapper;

@Command(
        name = "mark",
        description = "Give a name to the current point in time. Any command that accepts a MOMENT also accepts such a"
                + " name, which is called a mark. Without NAME, list the existing marks. Marks are stored in the file"
                + " .lockstepmarks.")
public final class MarkCommand extends ApiCommand {
    private static final Pattern NAME = Pattern.compile("(?![/#-])[^\\s\\p{Cc}]{1,100}");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Parameters(
            paramLabel = "NAME",
            arity = "0..1",
            description = "Name of the mark, such as release-42. It must not contain spaces.")
    private String name = "";

    @Option(
            names = "--at",
            paramLabel = "MOMENT",
            description = "Mark an earlier point in time instead of the current one.")
    private String at = "";

    @Option(names = "--json", description = "Print names and log indexes as JSON.")
    private boolean isJson;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        if (name.isEmpty()) {
            Marks marks = Marks.read(client);
            (isJson ? List.of(JsonMapper.shared().writeValueAsString(marks.all())) : marks.lines())
                    .forEach(System.out::println);
            return ExitCode.OK;
        }
        if (!NAME.matcher(name).matches() || Moment.isMoment(name)) {
            throw new IllegalArgumentException("invalid name for a mark: " + name
                    + "; use a name that has no spaces and does not look like a time, such as release-42");
        }
        String index = at.isEmpty() ? now(client) : index(client);
        while (true) {
            Marks marks = Marks.read(client);
            Optional<String> known = marks.find(name);
            if (known.isPresent()) {
                System.err.println("lockstep: the mark " + name + " already exists at log index " + known.get()
                        + "; to reuse the name, delete its line in " + Marks.FILE);
                return ExitCode.CONFLICT;
            }
            if (marks.add(name, index)) {
                System.out.println(
                        isJson
                                ? JsonMapper.shared().writeValueAsString(Map.of(name, Long.parseLong(index)))
                                : name + " is log index " + index);
                return ExitCode.OK;
            }
        }
    }

    /// Makes every reachable server commit its changes, which includes an image of each changed database. A server
    /// that cannot do so does not prevent the mark.
    private static void gather(ApiClient client) throws IOException {
        GatherReport report = client.post(
                        "/v1/gather/?until=committed",
                        new RequestBodies.Gather(false, TIMEOUT.toMillis()),
                        TIMEOUT.plus(ApiClient.GATHER_MARGIN))
                .as(GatherReport.class);
        report.absent()
                .forEach(node -> System.err.println(
                        "lockstep: the mark may lack the latest changes on " + node + ", which does not respond"));
        report.unsettled().forEach(cause -> System.err.println("lockstep: the mark may lack changes: " + cause));
    }

    /// Waits until the changes on all reachable servers are committed, and returns a log index that includes them.
    private static String now(ApiClient client) throws IOException {
        gather(client);
        ApiClient.Answer answer =
                client.post("/v1/sync", new RequestBodies.Timed(TIMEOUT.toMillis()), TIMEOUT.plusSeconds(5));
        if (answer.statusCode() != 200) {
            throw new IOException("some changes in the folder are not committed yet: run lockstep sync for details");
        }
        SyncReport report = answer.as(SyncReport.class);
        report.changing()
                .forEach(file -> System.err.println("lockstep: the mark does not include the latest changes to "
                        + (file.path().isEmpty() ? "a file" : file.path()) + ": it " + file.reason()));
        return Long.toString(report.index());
    }

    private String index(ApiClient client) throws IOException {
        ApiClient.Answer answer = client.get("/v1/list?at=" + Moment.of(at, client));
        return Long.toString(answer.orFail().as(Listing.class).index());
    }
}
