package dev.lockstep.interfaces.cli.files;

import dev.lockstep.history.query.PathHistory;
import dev.lockstep.interfaces.cli.client.ApiClient;
import dev.lockstep.interfaces.cli.client.ApiOptions;
import dev.lockstep.interfaces.cli.client.Moment;
import dev.lockstep.interfaces.cli.client.PathArgument;
import dev.lockstep.interfaces.cli.text.ExitCode;
import dev.lockstep.interfaces.cli.text.Screen;
import dev.lockstep.interfaces.cli.text.Table;
import java.io.IOException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(name = "log", description = "Show the revisions of a file, newest first. This also works for a deleted file.")
public final class LogCommand extends PathCommand {
    @Parameters(paramLabel = "PATH", description = "Path in the folder.")
    private String path = "";

    @Option(names = "--json", description = "Print the API's JSON.")
    private boolean isJson;

    @Option(names = "--local", description = LOCAL_HELP)
    private boolean isLocal;

    @Override
    protected int execute() throws IOException, InterruptedException {
        ApiClient client = api.connect();
        path = volume.resolve(path, client);
        String query = isLocal ? "?consistency=local" : "";
        ApiClient.Answer response = client.get("/v1/history/" + PathArgument.uri(path, client) + query);
        if (response.statusCode() != 200) {
            return ApiOptions.unread(response.refusal());
        }
        PathHistory history = response.as(PathHistory.class);
        System.out.println(isJson ? response.text() : Screen.OUT.isTerminal() ? table(history) : text(history));
        return ExitCode.OK;
    }

    private static String text(PathHistory history) {
        StringBuilder text = new StringBuilder(String.format(
                "%-12s %-25s %-12s %-13s %12s  %s%n", "REVISION", "TIME", "NODE", "WHAT", "BYTES", "HELD BY"));
        for (PathHistory.Line line : history.revisions()) {
            text.append(String.format(
                    "%-12s %-25s %-12s %-13s %12s  %s%n",
                    line.revision(),
                    Moment.whole(line.time(), ZoneId.systemDefault()),
                    line.node(),
                    line.what(),
                    line.type() == null ? "-" : line.size(),
                    notes(line, holders -> String.join(",", holders))));
        }
        return (text + unreached(history)).stripTrailing();
    }

    private static String table(PathHistory history) {
        Table table = new Table(4);
        table.addHead("REVISION", "TIME", "NODE", "WHAT", "SIZE", "COPIES");
        for (PathHistory.Line line : history.revisions()) {
            String kind = line.what();
            table.add(
                    new Table.Cell(line.revision(), line.current() ? Screen.Colour.BOLD : Screen.Colour.NONE),
                    Moment.local(line.time()),
                    line.node(),
                    new Table.Cell(kind, Screen.Colour.ofChange(kind)),
                    line.type() == null ? "-" : Table.size(line.size()),
                    notes(line, holders -> Integer.toString(holders.size())));
        }
        return (table + unreached(history)).stripTrailing();
    }

    private static String unreached(PathHistory history) {
        List<String> unreached = history.unreached();
        return unreached.isEmpty()
                ? ""
                : "these nodes were not reached, so their copies are not counted: " + String.join(", ", unreached);
    }

    private static String notes(PathHistory.Line line, Function<List<String>, String> shown) {
        List<String> notes = new ArrayList<>();
        if (line.gone()) {
            notes.add("gone");
        } else if (line.digest() != null) {
            List<String> holders = line.heldBy();
            notes.add(holders.isEmpty() ? "-" : shown.apply(holders));
        } else {
            notes.add("-");
        }
        if (line.unfinished()) {
            notes.add("unfinished");
        }
        if (line.from() != null) {
            notes.add("from " + line.from());
        }
        if (line.target() != null) {
            notes.add("-> " + line.target());
        }
        if (line.current()) {
            notes.add("(current)");
        }
        return String.join(" ", notes);
    }
}
