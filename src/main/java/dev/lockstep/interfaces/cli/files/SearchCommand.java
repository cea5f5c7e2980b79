package dev.lockstep.interfaces.cli.files;

import dev.lockstep.history.query.NameSearch;
import dev.lockstep.interfaces.api.json.Responses;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.JsonCommand;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.LogFormat;
import dev.lockstep.interfaces.cli.text.Screen.Colour;
import dev.lockstep.interfaces.cli.text.Table;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "search",
        description = "Find files and directories, including deleted ones, by parts of their paths. The best matches"
                + " are listed first. The search ignores case and accents. The exit status is 5 if nothing is found.")
public final class SearchCommand extends JsonCommand {
    private static final int COUNT_MAX = 999;

    @Parameters(
            paramLabel = "WORD",
            arity = "1..*",
            description =
                    "Words to search for. A result has every word in its path, and at least one of the words in its file name.")
    private List<String> words = new ArrayList<>();

    @Option(
            names = "-n",
            paramLabel = "COUNT",
            description = "Number of results, up to " + COUNT_MAX + " (default: ${DEFAULT-VALUE}).")
    private int count = 50;

    @Override
    protected int execute() throws IOException, InterruptedException {
        int limit = Math.clamp(count, 1, COUNT_MAX);
        ApiClient client = api.connect();
        ApiClient.Answer answer = client.get("/v1/search?limit=" + (isJson ? limit : limit + 1) + "&q="
                + PathArgument.parameter(String.join(" ", words)));
        List<NameSearch.Found> found = answer.as(Responses.Hits.class).found();
        System.out.print(isJson ? answer.text() + "\n" : text(found.subList(0, Math.min(limit, found.size()))));
        if (found.isEmpty() || found.size() > limit) {
            LogFormat.tell(
                    found.isEmpty()
                            ? "no current or deleted file in the folder matches the search"
                            : "more results exist than are shown. Add a search word, or increase -n");
        }
        return found.isEmpty() ? ExitCode.NOT_FOUND : ExitCode.OK;
    }

    private static String text(List<NameSearch.Found> found) {
        Table table = new Table(1);
        for (NameSearch.Found one : found) {
            boolean isDirectory = one.type().equals("directory");
            table.add(
                    Moment.local(one.time()),
                    one.isDeleted()
                            ? new Table.Cell("deleted", Colour.RED)
                            : isDirectory ? "-" : Table.size(Objects.requireNonNullElse(one.size(), 0L)),
                    new Table.Cell(one.path() + (isDirectory ? "/" : ""), isDirectory ? Colour.BLUE : Colour.NONE));
        }
        return table.toString();
    }
}
