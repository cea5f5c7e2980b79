package dev.lockstep.cli;

import dev.lockstep.cli.Screen.Colour;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
        name = "search",
        description =
                "Find files and directories by parts of their paths, deleted ones too; the best first. Upper case and accents do not matter. The exit status is 5 if nothing is found.")
final class SearchCommand implements Callable<Integer> {
    private static final int COUNT_MAX = 999;

    @Mixin
    private ApiOptions api = new ApiOptions();

    @Parameters(
            paramLabel = "WORD",
            arity = "1..*",
            description = "The path has each of them, and the name at least one.")
    private List<String> words = new ArrayList<>();

    @Option(
            names = "-n",
            paramLabel = "COUNT",
            description = "Number of results, up to " + COUNT_MAX + " (default: ${DEFAULT-VALUE}).")
    private int count = 50;

    @Option(names = "--json", description = "Print the API's JSON.")
    private boolean isJson;

    @Override
    public Integer call() throws InterruptedException {
        int limit = Math.clamp(count, 1, COUNT_MAX);
        return api.run(client -> {
            ApiClient.Answer answer = client.get("/v1/search?limit=" + (isJson ? limit : limit + 1) + "&q="
                    + URLEncoder.encode(String.join(" ", words), StandardCharsets.UTF_8));
            List<JsonNode> found =
                    ApiClient.parse(answer).path("found").valueStream().toList();
            System.out.print(isJson ? answer.body() + "\n" : text(found.subList(0, Math.min(limit, found.size()))));
            if (found.isEmpty() || found.size() > limit) {
                NodeRun.tell(
                        found.isEmpty()
                                ? "no name in the folder has this in it, not even of a deleted file"
                                : "there are more: add a word, or raise -n");
            }
            return found.isEmpty() ? ExitCode.NOT_FOUND : ExitCode.OK;
        });
    }

    private static String text(List<JsonNode> found) {
        Table table = new Table(1);
        for (JsonNode one : found) {
            boolean isDirectory = one.path("type").asString().equals("directory");
            long millis = one.path("time").asLong();
            table.add(
                    millis == 0 ? "-" : Moment.local(Instant.ofEpochMilli(millis)),
                    one.path("isDeleted").asBoolean()
                            ? new Table.Cell("deleted", Colour.RED)
                            : isDirectory ? "-" : Table.size(one.path("size").asLong()),
                    new Table.Cell(
                            one.path("path").asString() + (isDirectory ? "/" : ""),
                            isDirectory ? Colour.BLUE : Colour.NONE));
        }
        return table.toString();
    }
}
