package dev.lockstep.cli;

import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "log", description = "Show the revisions of a file, newest first; also of a deleted one.")
final class LogCommand implements Callable<Integer> {
    @Mixin
    private ApiOptions api = new ApiOptions();

    @Parameters(paramLabel = "PATH", description = "Path in the folder.")
    private String path = "";

    @Option(names = "--json", description = "Print the API's JSON.")
    private boolean isJson;

    @Option(
            names = "--local",
            description = "Read the state of this node alone: works without a majority, and may be out of date.")
    private boolean isLocal;

    @Override
    public Integer call() throws InterruptedException {
        return api.run(client -> {
            String query = isLocal ? "?consistency=local" : "";
            ApiClient.Answer response = client.get("/v1/history/" + PathArgument.uri(path, client) + query);
            if (response.statusCode() != 200) {
                return ApiOptions.unread(response.statusCode(), response.body());
            }
            System.out.println(
                    isJson
                            ? response.body()
                            : Screen.OUT.isTerminal()
                                    ? table(ApiClient.parse(response))
                                    : text(ApiClient.parse(response)));
            return ExitCode.OK;
        });
    }

    private static String text(JsonNode history) {
        StringBuilder text = new StringBuilder(String.format(
                "%-12s %-25s %-12s %-13s %12s  %s%n", "REVISION", "TIME", "NODE", "WHAT", "BYTES", "HELD BY"));
        for (JsonNode line : history.path("revisions")) {
            text.append(String.format(
                    "%-12s %-25s %-12s %-13s %12s  %s%n",
                    line.path("revision").asString(),
                    Moment.whole(line.path("time"), ZoneId.systemDefault()),
                    line.path("node").asString(),
                    line.path("what").asString(),
                    line.path("type").isNull() ? "-" : line.path("size").asString(),
                    notes(line, holders -> String.join(",", holders))));
        }
        return (text + unreached(history)).stripTrailing();
    }

    private static String table(JsonNode history) {
        Table table = new Table(4);
        table.addHead("REVISION", "TIME", "NODE", "WHAT", "SIZE", "COPIES");
        for (JsonNode line : history.path("revisions")) {
            String kind = line.path("what").asString();
            table.add(
                    new Table.Cell(
                            line.path("revision").asString(),
                            line.path("current").asBoolean() ? Screen.Colour.BOLD : Screen.Colour.NONE),
                    Moment.local(line.path("time")),
                    line.path("node").asString(),
                    new Table.Cell(kind, Screen.Colour.ofChange(kind)),
                    line.path("type").isNull()
                            ? "-"
                            : Table.size(line.path("size").asLong()),
                    notes(line, holders -> Integer.toString(holders.size())));
        }
        return (table + unreached(history)).stripTrailing();
    }

    private static String unreached(JsonNode history) {
        List<String> unreached = texts(history.path("unreached"));
        return unreached.isEmpty() ? "" : "not asked what they hold: " + String.join(", ", unreached);
    }

    private static String notes(JsonNode line, Function<List<String>, String> shown) {
        List<String> notes = new ArrayList<>();
        if (line.path("gone").asBoolean()) {
            notes.add("gone");
        } else if (!line.path("digest").isNull()) {
            List<String> holders = texts(line.path("heldBy"));
            notes.add(holders.isEmpty() ? "-" : shown.apply(holders));
        } else {
            notes.add("-");
        }
        if (line.path("unfinished").asBoolean(false)) {
            notes.add("unfinished");
        }
        if (!line.path("from").isNull()) {
            notes.add("from " + line.path("from").asString());
        }
        if (!line.path("target").isNull()) {
            notes.add("-> " + line.path("target").asString());
        }
        if (line.path("current").asBoolean()) {
            notes.add("(current)");
        }
        return String.join(" ", notes);
    }

    private static List<String> texts(JsonNode array) {
        List<String> texts = new ArrayList<>();
        array.forEach(each -> texts.add(each.asString()));
        return texts;
    }
}
